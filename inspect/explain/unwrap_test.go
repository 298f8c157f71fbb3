package explain_test

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/explain"
)

// grafanaRows returns the lines of a log as the rows of a download from Grafana, oldest first.
func grafanaRows(log string) []string {
	var rows []string
	for line := range strings.Lines(log) {
		rows = append(rows, fmt.Sprintf("%d\t2026-03-02T20:08:49.344Z\t%s", 1772482129344+len(rows), line))
	}
	return rows
}

func TestPrefixesDoNotChangeTheExplanation(t *testing.T) {
	prefixes := []string{
		"server.log:", "logs/server.log:120:", "120:", "2026-", "server.log-121-", "/var/log/kafka/current:",
		"server.log.2026-03-02-20:", "server.log.2026-03-02-20-121-", "\x1b[35m\x1b[Kserver.log\x1b[m\x1b[K:",
		"   120\t", "    ", "\t", "> ", "\u00a0\u00a0", "  kafka-1  | ", "all.txt:7:kafka-1  | ",
		"2026-03-02 20:08:49.344\t", "2026-03-02 20:08:49.344 ", `2026-03-02T20:08:49+01:00 {app="kafka"}   `,
	}
	files, err := filepath.Glob("testdata/logs/*.log")
	if err != nil || len(files) == 0 {
		t.Fatalf("found the logs %q, %v, want at least one", files, err)
	}

	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		log := string(data)

		rows := grafanaRows(log)
		variants := map[string]string{
			"tabs as spaces": strings.ReplaceAll(log, "\t", "        "),
			"Grafana":        strings.Join(rows, ""),
		}
		slices.Reverse(rows)
		variants["Grafana, newest first"] = "Line limit: 1000\n\n\n" + strings.Join(rows, "")
		for _, prefix := range prefixes {
			variants[prefix] = prefixLines(prefix, log)
		}

		want, wantUnknown := explain.FindMessages([]string{log})
		for name, variant := range variants {
			got, unknown := explain.FindMessages([]string{variant})
			if !reflect.DeepEqual(got, want) || !slices.Equal(unknown, wantUnknown) {
				t.Errorf("%s with %q: FindMessages = %+v, %q, want %+v, %q",
					file, name, got, unknown, want, wantUnknown)
			}
		}
	}
}

func TestReadLogKeepsTheTimeOfAnEntry(t *testing.T) {
	for _, time := range []string{"2026-03-02 20:08:49.344", "2026-03-02 20:08:49", "20:08:49.344"} {
		log := time + " [main] ERROR Exiting Kafka due to fatal exception\n" + nodeIDTrace
		want, _, _ := strings.Cut(time, ".")
		if blames := explain.Blames(explain.Parse(log)); len(blames) != 1 || blames[0].Time() != want {
			t.Errorf("Blames(%q) = %+v, want one entry at %s", log, blames, want)
		}
	}
}

func TestReadLogSkipsSuppressedExceptions(t *testing.T) {
	log := "[2026-03-02 20:08:49,344] ERROR Exiting Kafka due to fatal exception (kafka.Kafka$)\n" +
		"example.shop.ShopException: it is closed\n" +
		"\tSuppressed: example.shop.DoorException: it is stuck\n" +
		"\tCaused by: java.io.IOException: No space left on device\n"
	for _, prefix := range []string{"", "\t", "server.log:"} {
		checkReadLog(t, prefixLines(prefix, log), expectedBlame{quote: "it is closed"})
	}
}
