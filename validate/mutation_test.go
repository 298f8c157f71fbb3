package validate_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/sampling"
	"github.com/kraftctl/kraftctl/validate"
)

// healthyCluster returns the files of three controllers and three brokers. Node N runs on kafkaN.
// The words of shape select the quorum, the roles, and the host to which the listeners bind.
func healthyCluster(shape string) []exampleFile {
	quorum := "controller.quorum.voters=1@kafka1:9093,2@kafka2:9093,3@kafka3:9093"
	if strings.Contains(shape, "dynamic") {
		quorum = "controller.quorum.bootstrap.servers=kafka1:9093,kafka2:9093,kafka3:9093"
	}
	roles := []string{"controller", "controller", "controller", "broker", "broker", "broker"}
	if strings.Contains(shape, "combined") {
		roles = slices.Repeat([]string{"broker,controller"}, 3)
	}

	var files []exampleFile
	for i, role := range roles {
		host := fmt.Sprint("kafka", i+1)
		lines := []string{
			quorum,
			"listener.security.protocol.map=CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:SASL_PLAINTEXT,EXTERNAL:PLAINTEXT",
			"sasl.enabled.mechanisms=PLAIN",
			"sasl.mechanism.controller.protocol=PLAIN",
		}

		var endpoints []string
		if role != "controller" {
			endpoints = append(endpoints, "PLAINTEXT://"+host+":9092", "EXTERNAL://"+host+":9094")
			lines = append(lines, "inter.broker.listener.name=PLAINTEXT", "sasl.mechanism.inter.broker.protocol=PLAIN")
		}
		if role != "broker" {
			endpoints = append(endpoints, "CONTROLLER://"+host+":9093")
		}
		advertised := strings.Join(endpoints, ",")
		bound := advertised
		if strings.Contains(shape, "wildcard") {
			bound = strings.ReplaceAll(bound, host, "")
		}
		lines = append(lines, "listeners="+bound, "advertised.listeners="+advertised, "")
		files = append(files, nodeFile(host, role, i+1, strings.Join(lines, "\n")))
	}
	return files
}

// A mutation is a file in which one setting has changed.
type mutation struct{ description, text string }

// mutate omits each entry of each setting, and applies every replacement that matches the entry.
// peer is the ID of another node with the same roles.
func mutate(text string, peer int) []mutation {
	const host = `(//|@|^)(kafka\d)?:`
	replacements := []struct{ name, pattern, replacement string }{
		{"omitted", `.+`, ""},
		{"other port", `:90`, ":91"},
		{"localhost", host, "${1}localhost:"},
		{"peer's host", host, fmt.Sprintf("${1}kafka%d:", peer)},
		{"unknown host", host, "${1}elsewhere:"},
		{"peer's ID", `^\d`, fmt.Sprint(peer)},
		{"unused ID", `^\d`, "9"},
		{"renamed", `^(CONTROLLER|PLAINTEXT|EXTERNAL)`, "OTHER"},
		{"other listener", `^PLAINTEXT$`, "EXTERNAL"},
		{"without SASL", `:SASL_`, ":"},
		{"with SASL", `:PLAINTEXT`, ":SASL_PLAINTEXT"},
		{"other mechanism", `^PLAIN$`, "SCRAM-SHA-512"},
	}

	patterns := make([]*regexp.Regexp, len(replacements))
	for i, r := range replacements {
		patterns[i] = regexp.MustCompile(r.pattern)
	}

	var mutations []mutation
	for line := range strings.Lines(text) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		entries := strings.Split(value, ",")
		for i, entry := range entries {
			for j, r := range replacements {
				changed := slices.Clone(entries)
				changed[i] = patterns[j].ReplaceAllString(entry, r.replacement)
				if changed[i] == entry {
					continue
				}

				var newLine string
				if rest := slices.DeleteFunc(changed, func(s string) bool { return s == "" }); len(rest) > 0 {
					newLine = key + "=" + strings.Join(rest, ",") + "\n"
				}
				mutations = append(mutations, mutation{
					description: fmt.Sprintf("%s %s: %s", key, entry, r.name),
					text:        strings.Replace(text, line, newLine, 1),
				})
			}
		}
	}
	return mutations
}

// silentMutants gives the reason for each group of mutants that needs no warning. The keys match
// "SHAPE FILE KEY ENTRY: CHANGE". TestConnections in package conformance runs the groups on Kafka.
var silentMutants = map[string]string{
	`bootstrap.servers .*: (omitted|localhost|peer's host|unknown host)`: "harmless: the other bootstrap " +
		"servers lead to the quorum",
	`static .* wildcard .* (kafka1\S+ \S+voters 1|kafka3\S+ \S+voters 3)@.*: localhost`: "harmless: a " +
		"controller can reach itself on the loopback interface",
	`kafka[46]\S+ node.id .*: unused ID`: "harmless: a new broker can have any unused ID",
	`dynamic .* node.id .*: unused ID`:   "undecidable: the IDs of dynamic voters are on the disks",
	`dedicated .* kafka[13]\S+ listener.security.protocol.map (PLAINTEXT|EXTERNAL)`: "harmless: a controller " +
		"does not use the brokers' listeners",
	`inter.broker.listener.name .*: other listener`:          "harmless: all brokers advertise both listeners",
	`named .* advertised.listeners CONTROLLER.*: omitted`:    "harmless: Kafka advertises the bound address",
	`wildcard .* advertised.listeners CONTROLLER.*: omitted`: "undecidable: Kafka advertises the machine's name",
	`wildcard .* advertised.listeners (PLAINTEXT|EXTERNAL).*: unknown host`: "undecidable: the name may " +
		"lead to the broker",
	`wildcard .* listeners EXTERNAL.*: unknown host`: "undecidable: the name may be a private one of the broker",
}

// TestMutants changes one setting in one file of healthy clusters. Each mutant must get an error
// or a warning, or have a reason in silentMutants.
func TestMutants(t *testing.T) {
	const interval = 11 // a prime, so that each file gets another sample

	findingsOf := func(files []exampleFile) []string {
		return summarizeFindings(checkFiles(t, files, validate.Options{Release: release.V4_3}))
	}

	// Each reason must explain a mutant, so the sample also has the mutants that match an unused reason.
	var unusedReasons []*regexp.Regexp
	for pattern := range silentMutants {
		unusedReasons = append(unusedReasons, regexp.MustCompile(pattern))
	}

	var silent []string
	var generated, total int
	for _, shape := range []string{
		"static dedicated wildcard", "static dedicated named", "static combined wildcard", "static combined named",
		"dynamic dedicated wildcard", "dynamic dedicated named", "dynamic combined wildcard", "dynamic combined named",
	} {
		files := healthyCluster(shape)
		if got := findingsOf(files); len(got) > 0 {
			t.Fatalf("the healthy %s cluster has the findings %q, want none", shape, got)
		}

		// Ties go to the first file, so mutate the first and the last node of each role.
		for i, file := range files {
			middleID := i/3*3 + 2
			if i+1 == middleID {
				continue
			}
			for _, m := range mutate(file.Text, middleID) {
				generated++
				name := fmt.Sprintf("%s cluster, %s %s", shape, file.Name, m.description)
				explains := func(reason *regexp.Regexp) bool { return reason.MatchString(name) }
				if !sampling.Includes(generated, interval) && !slices.ContainsFunc(unusedReasons, explains) {
					continue
				}

				total++
				mutant := slices.Clone(files)
				mutant[i].Text = m.text
				if len(findingsOf(mutant)) == 0 {
					silent = append(silent, name)
					unusedReasons = slices.DeleteFunc(unusedReasons, explains)
				}
			}
		}
	}
	t.Logf("%d of %d mutants are reported", total-len(silent), total)

	unexplained := slices.Clone(silent)
	for pattern, reason := range silentMutants {
		matches := regexp.MustCompile(pattern).MatchString
		if !slices.ContainsFunc(silent, matches) {
			t.Errorf("no silent mutant matches %q (%s)", pattern, reason)
		}
		unexplained = slices.DeleteFunc(unexplained, matches)
	}
	for _, name := range unexplained {
		t.Errorf("%s: got no finding, want one or a reason", name)
	}
}
