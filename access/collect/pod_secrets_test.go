package collect

import (
	"slices"
	"testing"
)

func TestLastOutputHidesSecrets(t *testing.T) {
	const log = `+ export KAFKA_SASL_JAAS_CONFIG=a.PlainLoginModule required \
  custom="Zq7" user_alice="Zq7";
setup step 3 failed
`
	want := []string{"+ export KAFKA_SASL_JAAS_CONFIG=(redacted)", "setup step 3 failed"}
	if got := lastOutput(log, nil); !slices.Equal(got, want) {
		t.Errorf("lastOutput(%q) = %q, want %q", log, got, want)
	}
}
