package manifest

import (
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/java"
)

// confluentGroup is the API group of Confluent for Kubernetes.
const confluentGroup = "platform.confluent.io"

// readConfluentOverrides adds the lines that a Kafka or KRaftController resource of Confluent for
// Kubernetes adds to server.properties. The operator generates all other settings.
func (res resource) readConfluentOverrides() {
	lines := res.list("spec", "configOverrides", "server")
	reference := res.text("spec", "image", "application")
	kafkaRelease, isTooOld := confluentFamily.releaseOf(parseImage(reference).tag)
	if len(lines) == 0 || isTooOld {
		return
	}

	var props settings
	for _, line := range lines {
		parsed, _ := java.ParseProperties([]byte(line.value))
		if line.kind != yaml.ScalarNode || len(parsed.Entries()) != 1 {
			continue
		}

		// The operator declares the config providers, and the value is on the pod's disk.
		entry := parsed.Entries()[0]
		if !strings.Contains(entry.Value, "${") {
			props.set(res.operatorSetting(entry.Key, entry.Value, line.Place))
		}
	}

	n := Node{
		Name:       res.text("kind") + "/" + res.name(),
		Image:      reference,
		Release:    kafkaRelease,
		Extensions: []string{"confluent."},
		IsFragment: true,
	}
	n.writeProperties(n.Name, res.Place, props, res.result)
	res.result.addNode(n)
}
