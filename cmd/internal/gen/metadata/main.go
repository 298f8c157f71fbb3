// Command metadata generates the Go types of Kafka's metadata and control records.
//
// Usage:
//
//	go run ./cmd/internal/gen/metadata -dir kraft/metadata
//
// It writes DIR/NAME.gen.go for each DIR/schema/NAME.json, and DIR/types.gen.go with the
// tables of all types. It removes generated files that no longer have a schema.
package main

import (
	"bytes"
	"cmp"
	_ "embed"
	"flag"
	"fmt"
	"go/format"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"text/template"
)

func main() {
	dir := flag.String("dir", "kraft/metadata", "folder of the package to generate, with its schema folder inside")
	flag.Parse()
	if err := run(*dir); err != nil {
		log.Fatal("gen/metadata: ", err)
	}
}

// run replaces the generated files in dir.
func run(dir string) error {
	schemas, err := loadSchemas(os.DirFS(filepath.Join(dir, "schema")))
	if err != nil {
		return err
	}
	files, err := generate(schemas)
	if err != nil {
		return err
	}

	// Remove all previous output, so that no file outlives its schema.
	previous, err := filepath.Glob(filepath.Join(dir, "*"+generatedSuffix))
	if err != nil {
		return err
	}
	for _, path := range previous {
		if err := os.Remove(path); err != nil {
			return err
		}
	}

	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o644); err != nil {
			return err
		}
	}
	return nil
}

const generatedSuffix = ".gen.go"

// templateText defines the templates "record" and "types".
//
//go:embed code.tmpl
var templateText string

// generate returns the generated files by name.
func generate(schemas []*schema) (map[string][]byte, error) {
	files := map[string][]byte{}
	for _, s := range schemas {
		source, err := render("record", s)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", s.File, err)
		}
		files[s.File+generatedSuffix] = source
	}

	byNumber := slices.SortedFunc(slices.Values(schemas), func(a, b *schema) int {
		return cmp.Compare(a.Number(), b.Number())
	})
	source, err := render("types", byNumber)
	if err != nil {
		return nil, fmt.Errorf("types: %w", err)
	}
	files["types"+generatedSuffix] = source
	return files, nil
}

// render executes the named template and formats the result as Go source.
func render(name string, data any) ([]byte, error) {
	var source bytes.Buffer
	if err := templates.ExecuteTemplate(&source, name, data); err != nil {
		return nil, err
	}
	return format.Source(source.Bytes())
}

var templates = template.Must(template.New("").Funcs(template.FuncMap{
	"dumpName": dumpName,
	"constant": releaseConstant,
}).Parse(templateText))

// releaseConstant returns the Go name of a release: "3.9" becomes "release.V3_9".
func releaseConstant(name string) string {
	return "release.V" + strings.ReplaceAll(name, ".", "_")
}

// innerCapital matches a capital letter that does not start a word.
var innerCapital = regexp.MustCompile(`\B[A-Z]`)

// dumpName returns the name of a record type in Kafka's MetadataRecordType:
// "PartitionChangeRecord" becomes "PARTITION_CHANGE_RECORD".
func dumpName(name string) string {
	return strings.ToUpper(innerCapital.ReplaceAllString(name, "_$0"))
}
