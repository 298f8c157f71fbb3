// This file checks that all commands agree on the state of a node's log directories.

package command_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/testkit/corpus"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// A disk is the content of one generated log directory.
type disk struct {
	properties string // the kind of meta.properties
	hasLog     bool
}

var diskKinds = []disk{
	{properties: "missing"},
	{properties: "missing", hasLog: true},
	{properties: "valid"},
	{properties: "valid", hasLog: true},
	{properties: "blank"},
	{properties: "blank", hasLog: true},
	{properties: "corrupt"},
	{properties: "foreign"},
}

func (d disk) isUnformatted() bool { return d.properties == "missing" || d.properties == "blank" }

// A diskLayout is the log.dirs of the only controller of a cluster. Kafka expects the metadata log
// on the first disk.
type diskLayout struct {
	disks      []disk
	hasRecords bool // the node has run with a static quorum; otherwise, it is new and has --standalone
}

func (l diskLayout) has(properties string) bool {
	return slices.ContainsFunc(l.disks, func(d disk) bool { return d.properties == properties })
}

func (l diskLayout) needsFormatting() bool { return slices.ContainsFunc(l.disks, disk.isUnformatted) }

// hasVoters reports whether the configuration or the metadata log lists the voters.
func (l diskLayout) hasVoters() bool { return l.hasRecords || l.disks[0].hasLog }

func (l diskLayout) hasMisplacedLog() bool {
	return slices.ContainsFunc(l.disks[1:], func(d disk) bool { return d.hasLog })
}

func (l diskLayout) hasConflict() bool {
	return l.has("corrupt") || l.has("foreign") || l.hasMisplacedLog()
}

// newCluster makes ensure assume, as format does, that the cluster is new.
const newCluster = "--first-deployment-until 2999-01-01"

// The command lines that are compared.
const (
	formatLine    = "kraftctl format $FILE -t $ID --kafka-version 4.3 --ignore-formatted"
	ensureLine    = "kraftctl ensure $FILE -t $ID --kafka-version 4.3 " + newCluster
	infoFileLine  = "kraftctl info $FILE --kafka-version 4.3"
	infoDirsLine  = "kraftctl info"
	preflightLine = "kraftctl preflight $FILE --kafka-version 4.3"
)

// shouldPass returns the common answer: format and ensure succeed unless there is a conflict, and the
// other commands also require that nothing remains to be formatted.
func (l diskLayout) shouldPass(line string) bool {
	if line != formatLine && line != ensureLine {
		return !l.hasConflict() && !l.needsFormatting()
	}
	bootstrapsAgain := !l.hasRecords && l.disks[0].isUnformatted() && l.has("valid")
	return !l.hasConflict() && !bootstrapsAgain
}

// directoryDifferences lists the cases in which a command is meant to give the opposite answer.
var directoryDifferences = []struct {
	line    string
	why     string
	applies func(diskLayout) bool
}{
	{
		line: infoDirsLine,
		why:  "without the configuration, the directories may belong to different nodes",
		applies: func(l diskLayout) bool {
			return l.hasConflict() && !l.needsFormatting() && !l.has("corrupt")
		},
	},
	{
		line: ensureLine,
		why:  "if there is nothing to write, ensure only warns of a start that fails without harm",
		applies: func(l diskLayout) bool {
			return l.hasConflict() && !l.needsFormatting() && !l.has("foreign")
		},
	},
	{
		line: formatLine,
		why:  "only ensure checks whether metadata records without meta.properties are the node's own",
		applies: func(l diskLayout) bool {
			return !l.hasConflict() && l.hasRecords && l.disks[0].hasLog && l.disks[0].isUnformatted()
		},
	},
	{
		line: preflightLine,
		why:  "preflight only warns of a corrupt data directory, because Kafka starts without it",
		applies: func(l diskLayout) bool {
			hasOnlyThatFault := !l.needsFormatting() && !l.has("foreign") && !l.hasMisplacedLog()
			return l.has("corrupt") && hasOnlyThatFault && l.disks[0].properties == "valid" && l.hasVoters()
		},
	},
	{
		line: preflightLine,
		why:  "preflight also predicts the election, for which a dynamic quorum needs its metadata log",
		applies: func(l diskLayout) bool {
			return !l.hasConflict() && !l.needsFormatting() && !l.hasVoters()
		},
	},
}

// diskLayouts returns every sequence of one to three disks.
func diskLayouts() [][]disk {
	layouts := [][]disk{nil}
	for i := 0; len(layouts[i]) < 3; i++ {
		for _, kind := range diskKinds {
			layouts = append(layouts, append(slices.Clone(layouts[i]), kind))
		}
	}
	return layouts[1:]
}

func TestCommandsAgreeOnDirectories(t *testing.T) {
	// The intervals share no factor with the number of diskKinds, so each kind occurs in each position.
	intervalByDiskCount := map[int]int{1: 1, 2: 5, 3: 37}

	for name, hasRecords := range map[string]bool{"used": true, "new": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			template := newNodeTemplate(t, hasRecords)
			for i, disks := range diskLayouts() {
				if !sampling.Includes(i, intervalByDiskCount[len(disks)]) {
					continue
				}
				template.compareCommands(t, diskLayout{disks: disks, hasRecords: hasRecords})
			}
		})
	}
}

// A nodeTemplate has the files from which the disks are generated.
type nodeTemplate struct {
	settings   string // without log.dirs
	flags      string // for format and ensure
	properties metaprops.Properties
	log        map[string][]byte // by file name
}

func newNodeTemplate(t *testing.T, hasRecords bool) nodeTemplate {
	t.Helper()
	template := nodeTemplate{
		settings: "process.roles=controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\n" +
			"listeners=CONTROLLER://127.0.0.1:19093\n",
		log: map[string][]byte{},
	}

	root := t.TempDir()
	dir := filepath.Join(root, "node")
	if hasRecords {
		template.settings += "controller.quorum.voters=1@127.0.0.1:19093\n"
		if err := os.CopyFS(root, corpus.Load(t, repoPath("inspect/verify/testdata"), "startup-damage")); err != nil {
			t.Fatal(err)
		}
	} else {
		template.settings += "controller.quorum.bootstrap.servers=127.0.0.1:19093\n"
		template.flags = " --standalone"
		vars := map[string]string{"FILE": filepath.Join(root, "node.properties"), "ID": "9hANfTgJTMySCwMeIZSG7g"}
		writeFile(t, vars["FILE"], []byte(template.settings+"log.dirs="+filepath.ToSlash(dir)))
		if code, output := runExpanded(t, formatLine+template.flags, vars); code != 0 {
			t.Fatal(output)
		}
	}

	var err error
	if template.properties, err = metaprops.Read(dir); err != nil {
		t.Fatal(err)
	}
	for name, content := range readFilesBelow(t, filepath.Join(dir, metalog.PartitionDir)) {
		template.log[name] = []byte(content)
	}
	return template
}

// readFilesBelow returns the content of each file below root, by its relative path.
func readFilesBelow(t *testing.T, root string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := filepath.WalkDir(root, func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		files[strings.TrimPrefix(path, root)] = string(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// write replaces root with the disks and the configuration of layout. It returns the variables of
// the command lines.
func (n nodeTemplate) write(t *testing.T, root string, layout diskLayout) map[string]string {
	t.Helper()
	if err := os.RemoveAll(root); err != nil {
		t.Fatal(err)
	}

	vars := map[string]string{"FILE": filepath.Join(root, "node.properties"), "ID": n.properties.ClusterID}
	var paths []string
	for i, d := range layout.disks {
		// The first disk sorts between the others, so that no command can rely on the order of the paths.
		dir := filepath.Join(root, []string{"b", "a", "c"}[i])
		vars[fmt.Sprint("DIR", i)] = dir
		paths = append(paths, filepath.ToSlash(dir))
		if err := os.MkdirAll(dir, 0o750); err != nil {
			t.Fatal(err)
		}

		directoryID := clusterid.ID{0: 1, 15: byte(i)}.String()
		if i == 0 && n.properties.DirectoryID != nil {
			directoryID = n.properties.Directory()
		}
		common := fmt.Sprintf("version=1\ncluster.id=%s\ndirectory.id=%s\n", vars["ID"], directoryID)
		contents := map[string]string{
			"valid": common + "node.id=1\n", "foreign": common + "node.id=2\n", "corrupt": common, "blank": "",
		}
		if content, exists := contents[d.properties]; exists {
			writeFile(t, metaprops.FileIn(dir), []byte(content))
		}
		if d.hasLog {
			for name, content := range n.log {
				writeFile(t, filepath.Join(dir, metalog.PartitionDir, name), content)
			}
		}
	}
	writeFile(t, vars["FILE"], []byte(n.settings+"log.dirs="+strings.Join(paths, ",")))
	return vars
}

// compareCommands runs each command on its own copy of layout.
func (n nodeTemplate) compareCommands(t *testing.T, layout diskLayout) {
	t.Helper()
	root := t.TempDir()
	for _, line := range []string{infoDirsLine, infoFileLine, preflightLine, formatLine, ensureLine} {
		want := layout.shouldPass(line)
		why := "the common answer"
		for _, difference := range directoryDifferences {
			if difference.line == line && difference.applies(layout) {
				want = !want
				why = difference.why
			}
		}

		vars := n.write(t, root, layout)
		before := readFilesBelow(t, root)
		code, output := runExpanded(t, n.complete(line, layout), vars)
		if (code == 0) != want {
			t.Errorf("%v: %s: exit code %d, want success = %t (%s)\n%s", layout, line, code, want, why, output)
			continue
		}

		hasWritten := !maps.Equal(before, readFilesBelow(t, root))
		if hasWritten != (want && layout.needsFormatting()) {
			t.Errorf("%v: %s: changed the disks = %t\n%s", layout, line, hasWritten, output)
		}
		if hasWritten {
			if code, output := runExpanded(t, infoFileLine, vars); code != 0 {
				t.Errorf("%v: info rejects the result of %s\n%s", layout, line, output)
			}
		}
		if line == formatLine && !want {
			_, output := runExpanded(t, strings.TrimSuffix(line, " --ignore-formatted")+n.flags, vars)
			if strings.Contains(output, "--ignore-formatted") {
				t.Errorf("%v: format advises a flag with which it fails\n%s", layout, output)
			}
		}
	}
}

// complete adds the arguments that depend on the node to a command line.
func (n nodeTemplate) complete(line string, layout diskLayout) string {
	switch line {
	case formatLine, ensureLine:
		return line + n.flags
	case infoDirsLine:
		for i := range layout.disks {
			line += fmt.Sprint(" $DIR", i)
		}
	}
	return line
}
