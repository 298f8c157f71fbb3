//go:build conformance

package conformance

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The questions of docs/guides/sql.md get answers, from DuckDB and from Spark.
func TestSQL(t *testing.T) {
	onlyInFull(t)
	begin(t)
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
	programs := python(t, "duckdb==2.0.1", "pyspark==4.*")
	script := "import duckdb\n"
	questions := regexp.MustCompile("(?s)```sql\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	for i, q := range questions {
		script += "answer = duckdb.sql(\"\"\"" + q[1] + "\"\"\")\n"
		if i > 0 { // the first one makes the view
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
