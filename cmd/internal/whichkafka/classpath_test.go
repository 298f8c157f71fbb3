package whichkafka_test

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestClassPath(t *testing.T) {
	apache := createTree(t, "libs/kafka-clients-4.3.1.jar")
	confluent := createTree(t, "share/java/kafka/kafka-clients-4.3.1.jar")

	for _, test := range []struct {
		home    string
		version release.Release
		want    []string
	}{
		{
			home:    apache,
			version: release.V4_3,
			want:    []string{filepath.Join(apache, "libs", "*"), "plugin.jar", "agent.jar"},
		},
		{home: apache, version: release.V4_4}, // another installation will run
		{home: confluent, version: release.V4_3},
		{home: "", version: release.V4_3},
	} {
		env := map[string]string{
			"KAFKA_HOME": test.home,
			"CLASSPATH":  "plugin.jar",
			"KAFKA_OPTS": "-Da=b -javaagent:agent.jar=7071",
		}
		question := whichkafka.Sources{LookupEnv: lookupIn(env)}
		if got := question.ClassPath(test.version); !slices.Equal(got, test.want) {
			t.Errorf("KAFKA_HOME=%s, Kafka %s: got %q, want %q", test.home, test.version, got, test.want)
		}
	}
}
