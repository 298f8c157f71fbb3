package kafkaversion_test

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestClassPath(t *testing.T) {
	apache := createTree(t, "libs/kafka-clients-4.3.1.jar")
	confluent := createTree(t, "share/java/kafka/kafka-clients-4.3.1.jar")

	tests := []struct {
		name    string
		home    string
		version release.Release
		want    []string
	}{
		{
			name:    "Apache archive",
			home:    apache,
			version: release.V4_3,
			want:    []string{filepath.Join(apache, "libs", "*"), "plugin.jar", "agent.jar"},
		},
		{name: "installation of another version", home: apache, version: release.V4_4, want: nil},
		{name: "Confluent archive", home: confluent, version: release.V4_3, want: nil},
		{name: "no installation", home: "", version: release.V4_3, want: nil},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			env := map[string]string{
				"KAFKA_HOME": test.home,
				"CLASSPATH":  "plugin.jar",
				"KAFKA_OPTS": "-Da=b -javaagent:agent.jar=7071",
			}
			sources := kafkaversion.Sources{LookupEnv: lookupIn(env)}
			if got := sources.ClassPath(test.version); !slices.Equal(got, test.want) {
				t.Errorf("ClassPath(%s) = %q, want %q", test.version, got, test.want)
			}
		})
	}
}
