package validate_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// publishedManifests returns the files of each manifest in deploy and in the guides that runs Kafka.
func publishedManifests(t *testing.T) map[string][]exampleFile {
	t.Helper()
	read := func(pattern string) []exampleFile {
		names, _ := filepath.Glob(pattern) // the patterns are valid
		return sliceutil.Map(names, func(name string) exampleFile {
			data, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			return exampleFile{Name: filepath.Base(name), Text: string(data)}
		})
	}
	kafkaImage := regexp.MustCompile(`(?m)^( +)image: .*apache/kafka:.*\n`)
	yamlBlock := regexp.MustCompile("(?s)```yaml\n(.*?)```")

	manifests := map[string][]exampleFile{}
	for _, file := range read("../deploy/*/*.yaml") {
		if kafkaImage.MatchString(file.Text) {
			manifests[file.Name] = []exampleFile{file}
		}
	}
	manifests["compose.yaml"] = read("../deploy/compose/*")

	for _, page := range read("../docs/how-to/*.md") {
		blocks := sliceutil.Map(yamlBlock.FindAllStringSubmatch(page.Text, -1), func(m []string) string { return m[1] })
		command, hasCommand := sliceutil.Find(blocks, func(b string) bool { return strings.HasPrefix(b, "command:") })
		for _, block := range sliceutil.Filter(blocks, kafkaImage.MatchString) {
			name := page.Name + " " + strings.Fields(block)[0]
			manifests[name] = []exampleFile{{Name: "example.yaml", Text: block}}
			if !hasCommand {
				continue
			}

			// Follow the steps for a dynamic quorum.
			indented := "${1}" + strings.ReplaceAll(command, "\n", "\n${1}")
			block = kafkaImage.ReplaceAllString(block, "${0}"+indented+"\n")
			block = strings.ReplaceAll(block, "QUORUM_VOTERS", "QUORUM_BOOTSTRAP_SERVERS")
			block = regexp.MustCompile(`\d@`).ReplaceAllString(block, "")
			manifests[name+" dynamic"] = []exampleFile{{Name: "example.yaml", Text: block}}
		}
	}
	return manifests
}

// TestPublishedManifests plants mistakes in the project's own manifests, which would also pass
// if validate checked none of their nodes.
func TestPublishedManifests(t *testing.T) {
	manifests := publishedManifests(t)
	if len(manifests) < 7 {
		t.Fatalf("found the manifests %q, want at least 7", sliceutil.SortedKeys(manifests))
	}

	for name, files := range manifests {
		t.Run(name, func(t *testing.T) {
			check := func(replacements ...string) *validate.Report {
				edited := sliceutil.Map(files, func(f exampleFile) exampleFile {
					return exampleFile{Name: f.Name, Text: strings.NewReplacer(replacements...).Replace(f.Text)}
				})
				return checkFiles(t, edited, validate.Options{Release: release.Newest(), Partial: true})
			}

			if got := summarizeFindings(check()); len(got) > 0 {
				t.Errorf("unchanged: got findings %q, want none", got)
			}

			report := check("log.dirs=", "num.partitions=", "KAFKA_LOG_DIRS", "KAFKA_NUM_PARTITIONS")
			isPlanted := func(f finding.Finding) bool {
				return f.Key == "num.partitions" && f.Severity == finding.Error
			}
			if !slices.ContainsFunc(report.Findings, isPlanted) {
				t.Errorf("with a path in num.partitions: got findings %q, want an error", summarizeFindings(report))
			}

			report = check("apache/kafka:4.3.1", "apache/kafka:4.2.0", "*kafka-image", "apache/kafka:4.3.1")
			if !hasFinding(report, "ensure-version-differs") {
				t.Errorf("with an older image: got findings %q, want ensure-version-differs", summarizeFindings(report))
			}
		})
	}
}
