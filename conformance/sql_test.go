//go:build conformance

package conformance

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestSQL verifies that the queries in docs/guides/sql.md return results in DuckDB and
// Spark.
func TestSQL(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	page, err := os.ReadFile("../docs/guides/sql.md")
	if err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "fleet"), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, release := range []string{"3.9.2", "4.3.1"} {
		log := filepath.Join("..", "testdata", "corpus", "quorum-3c2b.tar.gz", "quorum-3c2b", release, "controller1")
		dump := runCommand(t, "", kraftctl(t), "inspect", "dump", log, "--output", "jsonl").mustSucceed(t, "dump")
		if err := os.WriteFile(filepath.Join(dir, "fleet", release+".jsonl"), []byte(dump.stdout), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	programs := installPythonTools(t, "duckdb==2.0.1", "pyspark==4.*")
	script := "import duckdb\n"
	queries := regexp.MustCompile("(?s)```sql\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	for i, q := range queries {
		script += "answer = duckdb.sql(\"\"\"" + q[1] + "\"\"\")\n"
		if i > 0 { // the first statement only creates the view
			script += "assert len(answer) > 1, answer\n"
		}
	}

	_, spark, _ := strings.Cut(string(page), "```python\n")
	spark, _, _ = strings.Cut(spark, "```")

	for name, text := range map[string]string{"duckdb.sql": script, "spark": spark} {
		file := filepath.Join(dir, "question.py")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		r := runCommand(t, dir, filepath.Join(programs, "python3"), file).mustSucceed(t, name)
		if name == "spark" && strings.Count(r.stdout, ".jsonl") != 4 {
			t.Errorf("Spark does not count the starts of 4 brokers:\n%s", r.stdout)
		}
	}
}
