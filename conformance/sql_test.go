//go:build conformance

package conformance

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestSQL verifies that the queries in docs/how-to/sql.md return results in DuckDB and
// Spark.
func TestSQL(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	page := mustReadFile(t, "../docs/how-to/sql.md")

	// The queries read the dumps of several clusters from the directory "fleet".
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "fleet"), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, version := range []string{"3.9.2", "4.3.1"} {
		log := filepath.Join("..", "testdata", "corpus", "quorum-3c2b.tar.gz", "quorum-3c2b", version, "controller1")
		dump := runCommand(t, "", kraftctl(t), "inspect", "dump", log, "--output", "jsonl").mustSucceed(t, "dump")
		mustWriteFile(t, filepath.Join(dir, "fleet", version+".jsonl"), dump.stdout, 0o600)
	}

	python := filepath.Join(installPythonTools(t, "duckdb==2.0.1", "pyspark==4.*"), "python3")
	runPython := func(script string) commandResult {
		file := filepath.Join(dir, "question.py")
		mustWriteFile(t, file, script, 0o600)
		return runCommand(t, dir, python, file)
	}

	runPython(duckDBScript(page)).mustSucceed(t, "DuckDB")

	// Spark prints one row per broker with the name of its dump. Each cluster has two brokers.
	const wantRows = 4
	spark := runPython(textBetween(page, "```python\n", "```")).mustSucceed(t, "Spark")
	if rows := strings.Count(spark.stdout, ".jsonl"); rows != wantRows {
		t.Errorf("Spark printed %d rows, want %d:\n%s", rows, wantRows, spark.stdout)
	}
}

// sqlBlock captures the content of a fenced SQL block in Markdown.
var sqlBlock = regexp.MustCompile("(?s)```sql\n(.*?)```")

// duckDBScript returns a Python script that runs the SQL blocks of a page, and fails unless
// each query returns several rows.
func duckDBScript(page string) string {
	var script strings.Builder
	script.WriteString("import duckdb\n")
	for i, match := range sqlBlock.FindAllStringSubmatch(page, -1) {
		fmt.Fprintf(&script, `answer = duckdb.sql("""%s""")`+"\n", match[1])
		if i > 0 { // the first statement only creates the view
			script.WriteString("assert len(answer) > 1, answer\n")
		}
	}
	return script.String()
}
