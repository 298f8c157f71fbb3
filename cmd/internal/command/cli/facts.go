package cli

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/cluster/remote"
	"github.com/kraftctl/kraftctl/cluster/source/kafkaversion"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file describes kraftctl's environment to the checks that predict whether a node will
// start. Each result is a [facts.Fact]: a value that was observed, assumed, or is unknown.

// DetectedVersion returns the Kafka version that was detected. If detection failed, the fact is
// unknown, and package collect assumes a version.
func DetectedVersion(detected kafkaversion.Result) facts.Fact[release.Release] {
	if detected.Guess != "" {
		return facts.Fact[release.Release]{}
	}
	return facts.Observe(detected.Release)
}

// UsesJAASFile reports whether KAFKA_OPTS points Kafka to a JAAS file. If it does not, the
// answer is unknown, because Kafka may be started with another environment.
func (app *App) UsesJAASFile() facts.Fact[bool] {
	options, _ := app.LookupEnv("KAFKA_OPTS")
	if strings.Contains(options, remote.JAASFileProperty) {
		return facts.Observe(true)
	}
	return facts.NotKnown[bool](facts.Reason{
		Cause:   facts.NotAvailable,
		Message: "KAFKA_OPTS does not name a JAAS file",
	})
}

// ClassPath returns the class path of the Kafka installation that a configuration file
// belongs to, or that the environment points to.
func (app *App) ClassPath(configFile string, version release.Release) facts.Fact[[]string] {
	sources := kafkaversion.Sources{LookupEnv: app.LookupEnv, Paths: []string{configFile}}
	if entries := sources.ClassPath(version); entries != nil {
		return facts.Observe(entries)
	}
	return facts.NotKnown[[]string](facts.Reason{
		Cause:   facts.NotAvailable,
		Message: fmt.Sprintf("cannot find the libs directory of Apache Kafka %s", version),
		Hint:    "set KAFKA_HOME to the Kafka installation",
	})
}
