// Command facts updates the tables of kraft/release from a released Kafka jar. It is run
// by "make facts KAFKA=4.5.0".
//
// Usage:
//
//	facts TABLE SCHEMAS < FACTS
//	facts -is-newest VERSION
//
// The first form reads the output of KafkaFacts.java. It replaces the server.properties
// keys of that release in the file TABLE, and prints how the hand-written tables, such as
// those of features and record types, and the schemas in the directory SCHEMAS differ from
// the release. The second form prints whether VERSION belongs to the newest release line.
package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"os"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func main() {
	if err := run(os.Args[1:], os.Stdin, os.Stdout); err != nil {
		log.Fatal("facts: ", err)
	}
}

// run executes the command with args, which do not include the program name.
func run(args []string, in io.Reader, out io.Writer) error {
	switch {
	case len(args) == 2 && args[0] == "-is-newest":
		return printIsNewest(args[1], out)
	case len(args) == 2:
		return updateTable(args[0], os.DirFS(args[1]), in, out)
	default:
		return errors.New("usage: facts TABLE SCHEMAS < FACTS, or facts -is-newest VERSION")
	}
}

// printIsNewest prints "true" if version belongs to the newest release line, or else "false".
func printIsNewest(version string, out io.Writer) error {
	r, err := release.Parse(version)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(out, r == release.Newest())
	return err
}

// updateTable reads the output of KafkaFacts.java from in, rewrites the table at path, and
// prints to out what remains to be changed by hand.
func updateTable(path string, schemas fs.FS, in io.Reader, out io.Writer) error {
	f, err := readFacts(in)
	if err != nil {
		return err
	}
	tagged, err := taggedFields(schemas)
	if err != nil {
		return err
	}
	table, err := f.generateTable()
	if err != nil {
		return err
	}
	if err := os.WriteFile(path, table, 0o644); err != nil {
		return err
	}

	f.printDifferences(out, tagged)
	return nil
}

// printDifferences prints the facts that the hand-written tables lack, and those that the
// tables have but the release does not. The schemas do not record which release has added a
// field to a version, so one of the tagged fields can be missing, but not wrong.
func (f *facts) printDifferences(out io.Writer, tagged []string) {
	// The tables record the commit of only one version in each release line.
	if f.Version == f.release.Observed() && f.Commit != f.release.Commit() {
		fmt.Fprintln(out, "missing: commit", f.Commit)
	}

	recorded := recordedFacts(f.release)
	for _, fact := range f.Facts {
		if !slices.Contains(recorded, fact) && !slices.Contains(tagged, fact) {
			fmt.Fprintln(out, "missing:", fact)
		}
	}
	for _, fact := range recorded {
		if !slices.Contains(f.Facts, fact) {
			fmt.Fprintln(out, "wrong:  ", fact)
		}
	}
}

// recordedFacts returns the content of the hand-written tables for r, in the format of
// KafkaFacts.java.
func recordedFacts(r release.Release) []string {
	var lines []string
	for _, version := range r.MetadataVersions() {
		line := fmt.Sprintf("metadata.version %d %s", version.Level, version.Name)
		lines = append(lines, markIfUnstable(line, version.Stable(r)))
	}

	for _, feature := range r.Features() {
		for level := int16(1); ; level++ {
			definition, exists := feature.Level(r, level)
			if !exists {
				break
			}
			line := fmt.Sprintf("feature %s %d", feature.Name, level)
			lines = append(lines, markIfUnstable(line, definition.Stable(r)))
		}
	}

	for _, recordType := range metadata.Types() {
		if version, ok := recordType.HighestIn(r); ok {
			lines = append(lines, fmt.Sprintf("record %s up to version %d", recordType.DumpName, version))
		}
	}
	for _, name := range release.TopicConfigs.Names(r) {
		lines = append(lines, fmt.Sprintf("topic config %s", name))
	}
	for _, name := range release.GroupConfigs.Names(r) {
		lines = append(lines, fmt.Sprintf("group config %s", name))
	}
	return lines
}

func markIfUnstable(line string, isStable bool) string {
	if isStable {
		return line
	}
	return line + " unstable"
}
