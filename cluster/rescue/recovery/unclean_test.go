package recovery

import (
	"testing"

	"github.com/kraftctl/kraftctl/internal/kafkatool"
)

func TestOneCommandEnablesUncleanElections(t *testing.T) {
	const enable = "kafka-configs.sh --bootstrap-server HOST:PORT --alter " +
		"--add-config unclean.leader.election.enable=true "
	entities := []string{"--topic a", "--topic b", "--broker-defaults"}

	got := EnableUncleanCommand(kafkatool.AnyBroker, entities).String()
	want := enable + "--broker-defaults && for topic in a b; do " + enable + `--topic "$topic"; done`
	if got != want {
		t.Errorf("EnableUncleanCommand(%q) = %s, want %s", entities, got, want)
	}
}
