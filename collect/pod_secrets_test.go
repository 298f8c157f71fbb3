package collect

import (
	"slices"
	"testing"
)

func TestSetLogHidesSecrets(t *testing.T) {
	const log = `+ export KAFKA_SASL_JAAS_CONFIG=a.PlainLoginModule required \
  custom="Zq7" user_alice="Zq7";
setup step 3 failed
`
	var pod Pod
	pod.SetLog(log, nil)

	want := []string{"+ export KAFKA_SASL_JAAS_CONFIG=(redacted)", "setup step 3 failed"}
	if !slices.Equal(pod.LastOutput, want) {
		t.Errorf("SetLog(%q) set LastOutput to %q, want %q", log, pod.LastOutput, want)
	}
}
