package wire

import (
	"reflect"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// failure answers a request with UNKNOWN_SERVER_ERROR, whichever it is: in the response's own error code, and beside
// everything that was asked about, as Apache Kafka does (AbstractRequest.getErrorResponse).
func failure(req kmsg.Request) Reply {
	if p, ok := req.(*kmsg.ProduceRequest); ok && p.Acks == 0 {
		return Reply{Close: true} // there is no other way to tell the client
	}
	resp := req.ResponseKind()
	if !Blame(resp, req, kerr.UnknownServerError.Code, &kerr.UnknownServerError.Description) {
		return Reply{Close: true}
	}
	return Reply{Body: resp}
}

// Blame puts an error into a response, or a part of one, and beside everything that was asked about. Both are pointers to
// structures of kmsg. It reports whether there was a place for the error.
func Blame(answer, asked any, code int16, text *string) bool {
	return blame(reflect.ValueOf(answer).Elem(), reflect.ValueOf(asked).Elem(), code, text)
}

// answersTo names the lists of requests that responses answer under another name.
var answersTo = map[string][]string{
	"Coordinators":      {"CoordinatorKeys"},
	"Groups":            {"GroupIDs"},
	"Results":           {"Creations", "Filters", "Deletions", "Upsertions"},
	"Topics":            {"TopicNames"},
	"TransactionStates": {"TransactionalIDs"},
}

// blame sets the error code of a structure and of what its lists hold: an element for each in the list of the same name
// that was asked for. It reports whether there was a place for an error.
func blame(out, in reflect.Value, code int16, text *string) (told bool) {
	for i := range out.NumField() {
		name, f := out.Type().Field(i).Name, out.Field(i)
		switch {
		case name == "ErrorCode":
			f.SetInt(int64(code))
			told = true
		case name == "ErrorMessage" && f.Kind() == reflect.Pointer:
			f.Set(reflect.ValueOf(text))
		case f.Kind() == reflect.Slice && f.Type().Elem().Kind() == reflect.Struct:
			for _, name := range append([]string{name}, answersTo[name]...) {
				if asked := in.FieldByName(name); asked.IsValid() && asked.Kind() == reflect.Slice {
					told = BlameEach(f, asked, code, text) || told
				}
			}
		}
	}
	return told
}

// BlameEach makes an element of a response's list for each element of a request's: either has what tells it from the
// others, a name or an id, in a field of the same name, or is nothing but that. Lists without errors stay empty.
func BlameEach(list, asked reflect.Value, code int16, text *string) (told bool) {
	for i := range asked.Len() {
		from := asked.Index(i)
		to := reflect.New(list.Type().Elem()).Elem()
		if d, ok := to.Addr().Interface().(interface{ Default() }); ok {
			d.Default()
		}
		if from.Kind() != reflect.Struct {
			nameAfter(to, from)
			from = reflect.Zero(to.Type())
		} else {
			copyNames(to, from)
		}
		if blame(to, from, code, text) {
			told = true
			list.Set(reflect.Append(list, to))
		}
	}
	return told
}

// copyNames copies the fields that tell an element from others.
func copyNames(to, from reflect.Value) {
	for i := range to.NumField() {
		var g reflect.Value
		switch name := to.Type().Field(i).Name; name {
		case "Topic", "TopicID", "Partition", "Group", "GroupID", "MemberID", "InstanceID", "TransactionalID", "ProducerID", "ResourceType", "ResourceName":
			g = from.FieldByName(name)
		case "User":
			g = from.FieldByName("Name")
		}
		if f := to.Field(i); g.IsValid() && g.Type() == f.Type() {
			f.Set(g)
		}
	}
}

// nameAfter sets the first field of a structure that can hold v.
func nameAfter(to, v reflect.Value) {
	for i := range to.NumField() {
		switch f := to.Field(i); {
		case to.Type().Field(i).Name == "ErrorMessage":
		case f.Type() == v.Type():
			f.Set(v)
			return
		case f.Kind() == reflect.Pointer && f.Type().Elem() == v.Type():
			f.Set(reflect.New(v.Type()))
			f.Elem().Set(v)
			return
		}
	}
}
