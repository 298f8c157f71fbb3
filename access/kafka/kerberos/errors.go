package kerberos

import (
	"cmp"
	"errors"
	"io/fs"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

const (
	encryptionHint = "give the client and the service AES keys, and add aes to the *_enctypes settings in krb5.conf"
	keytabHint     = "use a keytab with the principal's current key; compare the output of 'klist -k' and 'kvno'"
	networkHint    = "check the kdc entries of the realm in krb5.conf; if UDP is blocked, set udp_preference_limit = 1"
)

// gokrb5 keeps only the text of an error's cause, so causes are recognized by these markers.
const (
	unknownService = "KDC_ERR_S_PRINCIPAL_UNKNOWN"
	wrongKey       = "KDC_ERR_PREAUTH_FAILED"
	networkFailure = "Networking_Error"
)

// knownFailures explain the errors of a ticket request. The first match applies.
var knownFailures = []struct{ marker, problem, hint string }{
	{
		marker:  unknownService,
		problem: "the service principal does not exist (" + unknownService + ")",
		hint: "check sasl.kerberos.service.name and [domain_realm] in krb5.conf, and use the host name in the " +
			"server's principal; if that name is unreachable, add --resolve NAME:PORT=ADDRESS:PORT",
	},
	{
		marker:  "KDC_ERR_C_PRINCIPAL_UNKNOWN",
		problem: "the client principal does not exist (KDC_ERR_C_PRINCIPAL_UNKNOWN)",
		hint:    "correct the principal option",
	},
	{marker: wrongKey, problem: "the KDC rejected the key (" + wrongKey + ")", hint: keytabHint},
	{marker: "skew", problem: "the clocks of this machine and the KDC differ", hint: "synchronize the clocks"},
	{marker: "keytab incorrect", hint: keytabHint},
	{marker: "KDC_ERR_ETYPE_NOSUPP", hint: encryptionHint},
	{marker: "unsupported EType", hint: encryptionHint},
	{marker: "no KDCs defined", problem: "krb5.conf lists no KDC for the realm", hint: "add the realm to [realms]"},
	{marker: networkFailure, hint: networkHint},
}

func hasMarker(err error, marker string) bool {
	return err != nil && strings.Contains(err.Error(), marker)
}

// ticketError explains why principal did not get a ticket for service. It does not wrap err,
// because a network error of the KDC must not be mistaken for one of the Kafka server.
func ticketError(principal, service string, err error) error {
	problem := err.Error()
	hint := "check that kinit and kvno succeed with the same krb5.conf and principals"
	for _, known := range knownFailures {
		if hasMarker(err, known.marker) {
			hint = known.hint
			problem = cmp.Or(known.problem, problem)
			break
		}
	}
	return fault.New(fault.Usage, hint, "%s cannot get a Kerberos ticket for %s: %s", principal, service, problem)
}

// fileError reports that a file cannot be read. hint applies unless permissions are the cause.
func fileError(description, hint string, err error) error {
	switch {
	case errors.Is(err, fsx.ErrSharedConfig):
		hint = fsx.SharedConfigHint
	case errors.Is(err, fs.ErrPermission):
		hint = fsx.PermissionHintFor(err)
	}
	return fault.New(fault.Usage, hint, "cannot read %s: %w", description, err)
}
