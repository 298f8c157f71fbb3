package validate_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/find"
)

// broker and controller are minimal valid configurations. Tests add settings to them, and
// refer to their lines by number.
const (
	broker = "process.roles=broker\n" +
		"node.id=11\n" +
		"controller.quorum.voters=1@c1:9093\n" +
		"controller.listener.names=CONTROLLER\n" +
		"log.dirs=/data\n"
	controller = "process.roles=controller\n" +
		"node.id=1\n" +
		"controller.quorum.voters=1@c1:9093\n" +
		"controller.listener.names=CONTROLLER\n" +
		"log.dirs=/data\n" +
		"listeners=CONTROLLER://c1:9093\n"
)

// singleBrokerFactors sets the replication factors of Kafka's internal topics for a single broker.
const singleBrokerFactors = "offsets.topic.replication.factor=1\n" +
	"transaction.state.log.replication.factor=1\n" +
	"transaction.state.log.min.isr=1\n"

// memoryFS is an in-memory file system that maps paths to contents.
type memoryFS map[string]string

// fs returns the files as a read-only file system.
func (m memoryFS) fs() fsx.FS {
	files := fstest.MapFS{}
	for name, text := range m {
		files[name] = &fstest.MapFile{Data: []byte(text), Mode: 0o644}
	}
	return validate.MapFiles{Files: files}
}

// exampleFile is one file of an example.
type exampleFile struct{ Name, Text string }

// filesOf returns the files of a rule's example, which is either a txtar archive or the
// content of one server.properties file.
func filesOf(example string) []exampleFile {
	archive := txtar.Parse([]byte(example))
	if len(archive.Files) == 0 {
		return []exampleFile{{Name: "server.properties", Text: example}}
	}

	var files []exampleFile
	for _, f := range archive.Files {
		files = append(files, exampleFile{Name: f.Name, Text: string(f.Data)})
	}
	return files
}

// checkFiles finds and checks files as if each were named on the command line.
func checkFiles(t *testing.T, files []exampleFile, opts validate.Options) *validate.Report {
	t.Helper()

	tree := memoryFS{}
	for _, f := range files {
		tree[f.Name] = f.Text
	}

	// The directory base has the previous version of the other files.
	paths := slices.DeleteFunc(slices.Collect(maps.Keys(tree)), func(name string) bool {
		return strings.HasPrefix(name, "base/") && tree[strings.TrimPrefix(name, "base/")] != ""
	})
	if len(paths) < len(tree) {
		base, err := find.ReadBase(tree.fs(), tree.fs(), nil, "base", paths)
		if err != nil {
			t.Fatalf("FindBase(%q): %v", paths, err)
		}
		opts.Base = base
	}

	found, err := find.Sources(tree.fs(), nil, nil, paths)
	if err != nil {
		t.Fatalf("Find(%q): %v", paths, err)
	}

	opts.Metas = found.Metas
	return validate.Check(found.Sources, opts)
}

// hasFinding reports whether the report has a finding of the rule.
func hasFinding(report *validate.Report, slug string) bool {
	return slices.ContainsFunc(report.Findings, func(f finding.Finding) bool { return f.Rule == slug })
}

// findingsOfRule returns the findings of one rule.
func findingsOfRule(findings []finding.Finding, slug string) []finding.Finding {
	return slices.DeleteFunc(slices.Clone(findings), func(f finding.Finding) bool { return f.Rule != slug })
}

// summarizeFindings returns the errors and warnings of a report as sorted "severity rule
// key:line" strings.
func summarizeFindings(report *validate.Report) []string {
	var summaries []string
	for _, f := range report.Findings {
		if f.Severity > finding.Info {
			summaries = append(summaries, fmt.Sprintf("%s %s %s:%d", f.Severity, f.Rule, f.Key, f.Line))
		}
	}

	slices.Sort(summaries)
	return summaries
}
