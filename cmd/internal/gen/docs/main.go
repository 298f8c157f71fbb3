// Command docs writes the man pages and shell completions for a release. These files are
// not committed.
//
// The command does not write the generated Markdown pages in docs/. Those are golden files
// of this package's tests; run "make docs" to update them.
package main

import (
	"errors"
	"flag"
	"log"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
)

func main() {
	out := flag.String("out", ".", "the folder to write into")
	flag.Parse()

	if err := writeManuals(command.Tree(), *out); err != nil {
		log.Fatal("docs: ", err)
	}
}

// manDate is the date in every man page. It is fixed so that builds are reproducible.
var manDate = time.Date(2026, time.November, 1, 0, 0, 0, 0, time.UTC)

// writeManuals replaces the subdirectories man and completions of dir.
func writeManuals(root *cobra.Command, dir string) error {
	return errors.Join(
		writeManPages(root, filepath.Join(dir, "man")),
		writeCompletions(root, filepath.Join(dir, "completions")),
	)
}

func writeManPages(root *cobra.Command, dir string) error {
	if err := recreateDir(dir); err != nil {
		return err
	}

	root.DisableAutoGenTag = true
	header := &doc.GenManHeader{Section: "1", Date: &manDate, Source: "kraftctl", Manual: "kraftctl manual"}
	return doc.GenManTree(root, header, dir)
}

func writeCompletions(root *cobra.Command, dir string) error {
	if err := recreateDir(dir); err != nil {
		return err
	}

	const withDescriptions = true
	stem := filepath.Join(dir, root.Name())
	return errors.Join(
		root.GenBashCompletionFileV2(stem+".bash", withDescriptions),
		root.GenZshCompletionFile(filepath.Join(dir, "_"+root.Name())),
		root.GenFishCompletionFile(stem+".fish", withDescriptions),
		root.GenPowerShellCompletionFileWithDesc(stem+".ps1"),
	)
}

// recreateDir replaces dir with an empty directory.
func recreateDir(dir string) error {
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	return os.MkdirAll(dir, 0o755)
}
