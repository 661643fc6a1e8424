package ask

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
)

// Refusal is an error code with the broker's own words, which say more than the code's text.
type Refusal struct {
	Code    error
	Message string
}

func (e *Refusal) Error() string {
	if code, ok := errors.AsType[*kerr.Error](e.Code); ok {
		return e.Message + " (" + code.Message + ")"
	}
	return e.Message + " (" + e.Code.Error() + ")"
}

func (e *Refusal) Unwrap() error { return e.Code }

// Refused joins an error code with the message that came with it, if one did.
func Refused(err error, message string) error {
	if code, ok := errors.AsType[*kerr.Error](err); err == nil || message == "" || ok && message == code.Description {
		return err
	}
	return &Refusal{err, message}
}

// Answered is the error of a code and a message as they stand in a response.
func Answered(code int16, message *string) error {
	if message == nil {
		return kerr.ErrorForCode(code)
	}
	return Refused(kerr.ErrorForCode(code), *message)
}
