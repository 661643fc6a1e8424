package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// plainWords is the text of an error for people: what Go's libraries call things inside of it is said in their words.
func plainWords(err error) string {
	text := err.Error()
	eachCause(err, func(cause error) {
		if words := wordsOf(cause); words != "" {
			text = strings.ReplaceAll(text, cause.Error(), words)
		}
	})
	return text
}

// eachCause calls f for err and all that it wraps, from the outside in.
func eachCause(err error, f func(error)) {
	f(err)
	switch x := err.(type) {
	case interface{ Unwrap() error }:
		if inner := x.Unwrap(); inner != nil {
			eachCause(inner, f)
		}
	case interface{ Unwrap() []error }:
		for _, inner := range x.Unwrap() {
			eachCause(inner, f)
		}
	}
}

// wordsOf says in plain words what a library's error means; "": its own are good.
func wordsOf(err error) string {
	switch err {
	case context.DeadlineExceeded, os.ErrDeadlineExceeded:
		return "no answer in time"
	case context.Canceled:
		return "stopped"
	case io.EOF, io.ErrUnexpectedEOF:
		return "it ended early"
	case net.ErrClosed:
		return "the connection is closed"
	}
	switch e := err.(type) {
	case *net.OpError:
		return wordsOfNetwork(e)
	case *net.DNSError:
		if e.IsNotFound {
			return fmt.Sprintf("there is no host %s", e.Name)
		}
		return fmt.Sprintf("host %s cannot be looked up now", e.Name)
	case *kerr.Error:
		if strings.HasSuffix(e.Message, "_AUTHORIZATION_FAILED") {
			return "not allowed (" + e.Message + ")"
		} else if e == kerr.SaslAuthenticationFailed {
			return e.Message // the broker's words follow
		}
	case *kgo.ErrFirstReadEOF:
		return "it closes the connection at once, as a port does that wants TLS or a login"
	case *strconv.NumError:
		if e.Func == "ParseBool" {
			return fmt.Sprintf("%q is neither true nor false", e.Num)
		}
		if errors.Is(e, strconv.ErrRange) {
			return fmt.Sprintf("%q is too large", e.Num)
		}
		return fmt.Sprintf("%q is no number", e.Num)
	case *json.SyntaxError:
		return "this is no JSON"
	}
	if strings.HasPrefix(err.Error(), "invalid large response size") {
		if strings.Contains(strings.ToLower(err.Error()), "tls alert") {
			return "that port wants TLS"
		}
		return "what answers there does not speak Kafka's protocol"
	}
	return ""
}

func wordsOfNetwork(e *net.OpError) string {
	var name *net.DNSError
	var code syscall.Errno
	switch {
	case errors.As(e, &name):
		return wordsOf(name)
	case e.Timeout():
		return "no answer in time"
	case errors.As(e, &code):
		return code.Error() // "connection refused"
	default:
		return ""
	}
}
