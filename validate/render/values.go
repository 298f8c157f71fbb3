package render

import (
	"bytes"
	"path"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// BitnamiChart is the chart that most values files for Kafka are written for.
const BitnamiChart = "oci://registry-1.docker.io/bitnamicharts/kafka"

var (
	kafkaValuesKey = text.LazyRegexp(
		`(?m)^(kraft|controller|broker|listeners|externalAccess|provisioning|sasl|overrideConfiguration):`)
	otherFormatKey = text.LazyRegexp(`(?m)^(apiVersion|services):`)
)

// IsKafkaValues reports whether a YAML file looks like values for a Kafka chart. A values
// file does not name its chart, so this is a guess based on the keys of Bitnami's chart.
func IsKafkaValues(name string, data []byte) bool {
	name = strings.ToLower(name)
	hasKafkaName := strings.Contains(path.Base(name), "kafka") || strings.Contains(path.Base(path.Dir(name)), "kafka")
	if !hasKafkaName && !strings.Contains(path.Base(name), "values") {
		return false
	}

	// Without Kafka in its name, a file counts only if it has one of these two keys.
	if !hasKafkaName && !bytes.Contains(data, []byte("kraft")) && !bytes.Contains(data, []byte("controller")) {
		return false
	}

	if otherFormatKey().Match(data) {
		return false
	}

	keys := kafkaValuesKey().FindAllSubmatch(data, -1)
	for _, key := range keys {
		// Many other charts have a controller, so that key needs a second sign.
		hasSecondSign := hasKafkaName || len(keys) > 1
		if string(key[1]) == "kraft" || (string(key[1]) == "controller" && hasSecondSign) {
			return true
		}
	}
	return hasKafkaName && len(keys) > 1
}
