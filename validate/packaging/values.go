package packaging

import (
	"bytes"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

var (
	// kafkaValuesKey captures a top-level key of the values of Bitnami's chart.
	kafkaValuesKey = text.LazyRegexp(
		`(?m)^(kraft|controller|broker|listeners|externalAccess|provisioning|sasl|overrideConfiguration):`)

	// otherFormatKey matches a top-level key of a Kubernetes manifest or a Compose file.
	otherFormatKey = text.LazyRegexp(`(?m)^(apiVersion|services):`)
)

// IsKafkaValues reports whether a YAML file looks like values for a Kafka chart. A values
// file does not name its chart, so this is a guess based on the keys of Bitnami's chart.
func IsKafkaValues(name string, data []byte) bool {
	lowerName := strings.ToLower(name)
	base := path.Base(lowerName)
	parent := path.Base(path.Dir(lowerName))
	hasKafkaName := strings.Contains(base, "kafka") || strings.Contains(parent, "kafka")

	// Without Kafka in its name, only a values file with a kraft or controller key can
	// qualify. Searching for these words is faster than matching the patterns below.
	if !hasKafkaName {
		if !strings.Contains(base, "values") {
			return false
		}
		if !bytes.Contains(data, []byte("kraft")) && !bytes.Contains(data, []byte("controller")) {
			return false
		}
	}
	if otherFormatKey().Match(data) {
		return false
	}

	var keys []string
	for _, groups := range kafkaValuesKey().FindAllSubmatch(data, -1) {
		keys = append(keys, string(groups[1]))
	}
	hasSeveralKeys := len(keys) > 1
	switch {
	case slices.Contains(keys, "kraft"):
		return true
	case slices.Contains(keys, "controller"):
		// Many other charts have a controller, so that key alone is not sufficient.
		return hasKafkaName || hasSeveralKeys
	default:
		return hasKafkaName && hasSeveralKeys
	}
}
