package recovery

import (
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/kraft/image"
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

// Kafka ignores the case of a boolean, and the whitespace around it.
func TestDisablesUncleanElectionsInAnySpelling(t *testing.T) {
	defaults := image.Resource{Type: image.BrokerConfig}
	for value, want := range map[string]int{"true": 1, "True": 1, " true ": 1, "false": 0} {
		state := &image.Image{Configs: map[image.Resource]map[string]string{defaults: {facts.Unclean: value}}}
		if records, _ := disableUncleanElections(state, nil); len(records) != want {
			t.Errorf("disableUncleanElections(%q) returned %d records, want %d", value, len(records), want)
		}
	}
}
