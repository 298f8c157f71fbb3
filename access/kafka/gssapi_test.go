package kafka

import (
	"strings"
	"testing"
)

func TestClosedConnectionAfterKerberosLogin(t *testing.T) {
	s := security{login: kerberosLogin{}}
	const want = "sasl.kerberos.principal.to.local.rules"
	if got := s.closedConnectionHint(stageSASL); !strings.Contains(got, want) {
		t.Errorf("hint for GSSAPI = %q, want it to name %s", got, want)
	}
}
