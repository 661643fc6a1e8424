package login

import (
	"bytes"
	"context"
	"encoding/asn1"
	"errors"
	"slices"
	"time"

	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana"
	"github.com/jcmturner/gokrb5/v8/iana/asnAppTag"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/msgtype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

// How the first tokens of both sides begin: the object id of Kerberos 5, and their kind (RFC 4121, 4.1).
const (
	kerberosOID   = "\x06\x09\x2a\x86\x48\x86\xf7\x12\x01\x02\x02"
	requestPrefix = kerberosOID + "\x01\x00"
	replyPrefix   = kerberosOID + "\x02\x00"
)

const (
	// maxTicketBytes is above the largest ticket of Active Directory.
	maxTicketBytes  = 96 << 10
	sentByAcceptor  = 1
	noSecurityLayer = 1
)

// gssLogin is an exchange of GSSAPI (RFC 4752) after a good ticket.
type gssLogin struct {
	user     string
	key      types.EncryptionKey
	sequence uint32
}

func (k *kerberos) first(ctx context.Context, x *Exchange, message []byte) ([]byte, *Refusal) {
	var token asn1.RawValue
	_, err := asn1.Unmarshal(message, &token)
	encoded, ok := bytes.CutPrefix(token.Bytes, []byte(requestPrefix))
	if err != nil || !ok || len(encoded) > maxTicketBytes {
		return nil, explain("the GSSAPI message holds no Kerberos ticket")
	}
	req, err := k.verify(encoded, x.from)
	if err != nil {
		return nil, refuse("invalid ticket: %.400q", err)
	}
	if k.seen.repeated(req.EncryptedAuthenticator.Cipher, x.now()) {
		return nil, &Refusal{Reason: "the Kerberos message is a replay"} // without an answer clients try again
	}
	l, err := k.loginOf(req)
	if err != nil {
		return nil, refuse("%v", err)
	}
	if req.APOptions.At(flags.APOptionMutualRequired) == 0 {
		return l.offer(ctx, x, nil)
	}
	x.next = l.offer
	return orRefusal(l.prove(req))
}

func (k *kerberos) loginOf(req *messages.APReq) (l *gssLogin, err error) {
	ticket := req.Ticket.DecryptedEncPart // the KDC's word; the authenticator is only the client's
	l = &gssLogin{key: ticket.Key, sequence: uint32(req.Authenticator.SeqNumber)}
	if sub := req.Authenticator.SubKey; len(sub.KeyValue) > 0 {
		l.key = sub
	}
	if l.key.KeyType < etypeID.AES128_CTS_HMAC_SHA1_96 || l.key.KeyType > etypeID.AES256_CTS_HMAC_SHA384_192 {
		return nil, errors.New("the Kerberos session key is not one of AES")
	}
	l.user, err = k.names.Apply(ticket.CName.NameString, ticket.CRealm)
	return l, err
}

// prove shows the client that the broker could read its ticket.
func (l *gssLogin) prove(req *messages.APReq) ([]byte, error) {
	part, err := asn1.Marshal(messages.EncAPRepPart{CTime: req.Authenticator.CTime, Cusec: req.Authenticator.Cusec, SequenceNumber: int64(l.sequence)})
	if err != nil {
		return nil, err
	}
	sealed, err := crypto.GetEncryptedData(asn1tools.AddASNAppTag(part, asnAppTag.EncAPRepPart), req.Ticket.DecryptedEncPart.Key, keyusage.AP_REP_ENCPART, 0)
	if err != nil {
		return nil, err
	}
	reply, err := asn1.Marshal(messages.APRep{PVNO: iana.PVNO, MsgType: msgtype.KRB_AP_REP, EncPart: sealed})
	if err != nil {
		return nil, err
	}
	return asn1tools.AddASNAppTag(append([]byte(replyPrefix), asn1tools.AddASNAppTag(reply, asnAppTag.APREP)...), 0), nil
}

// offer says that what follows is neither signed nor sealed by Kerberos, as in Kafka.
func (l *gssLogin) offer(_ context.Context, x *Exchange, _ []byte) ([]byte, *Refusal) {
	token := gssapi.WrapToken{Flags: sentByAcceptor, SndSeqNum: uint64(l.sequence), Payload: []byte{noSecurityLayer, 0, 0, 0}}
	if err := calmly(func() error { return token.SetCheckSum(l.key, keyusage.GSSAPI_ACCEPTOR_SEAL) }); err != nil {
		return orRefusal(nil, err)
	}
	token.EC, x.next = uint16(len(token.CheckSum)), l.last
	return orRefusal(token.Marshal())
}

// last takes the client's consent. Kafka ignores the authorization id in it.
func (l *gssLogin) last(_ context.Context, x *Exchange, message []byte) ([]byte, *Refusal) {
	var token gssapi.WrapToken
	if token.Unmarshal(message, false) != nil || len(token.Payload) < 4 {
		return nil, explain("the last GSSAPI message is malformed")
	}
	// Windows rotates the bytes behind the header (RFC 4121, 4.2.5).
	body := message[gssapi.HdrLen:]
	by := int(token.RRC) % len(body)
	body = slices.Concat(body[by:], body[:by])
	token.Payload, token.CheckSum = body[:len(token.Payload)], body[len(token.Payload):]
	if ok, err := token.Verify(l.key, keyusage.GSSAPI_INITIATOR_SEAL); err != nil || !ok || token.Payload[0]&noSecurityLayer == 0 {
		return nil, refuse("the last GSSAPI message of %s has a wrong checksum or asks for a security layer", quote(l.user))
	}
	return nil, x.admit(userSession(l.user), time.Time{})
}

func orRefusal(answer []byte, err error) ([]byte, *Refusal) {
	if err != nil {
		return nil, refuse("%v", err)
	}
	return answer, nil
}
