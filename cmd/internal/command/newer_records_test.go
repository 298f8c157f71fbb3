// This file checks that the records of a newer Kafka version never improve an answer.

package command_test

import (
	"fmt"
	"maps"
	"net"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/corpus"
	"github.com/kraftctl/kraftctl/testkit/sampling"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// An evolution encodes a record as a later Kafka version might.
type evolution func(rec metadata.Record, highest int16) []byte

func addTaggedField(rec metadata.Record, highest int16) []byte {
	tags := []metadata.Tag{{Number: 90, Data: []byte{0, 0, 0, 7}}}
	reflect.ValueOf(rec).Elem().FieldByName("UnknownTags").Set(reflect.ValueOf(tags))
	return metadata.AppendFramed(nil, rec, highest+1)
}

// addOrdinaryField inserts an int32 before the tagged fields.
func addOrdinaryField(rec metadata.Record, highest int16) []byte {
	plain := metadata.AppendFramed(nil, rec, highest+1)
	tagged := addTaggedField(rec, highest)
	tagCount := 0
	for plain[tagCount] == tagged[tagCount] {
		tagCount++
	}
	return slices.Insert(plain, tagCount, 0, 0, 0, 7)
}

func replaceType(rec metadata.Record, highest int16) []byte {
	return metadata.AppendFramed(nil, &metadata.Unknown{Key: 90, Raw: rec.Append(nil, highest)}, 0)
}

// evolveLogs returns files with each record of one type re-encoded in all metadata logs, and whether
// there was such a record.
func evolveLogs(t *testing.T, files fstest.MapFS, typ metadata.Type, evolve evolution) (fstest.MapFS, bool) {
	t.Helper()
	evolved := maps.Clone(files)
	isChanged := false
	for name, file := range files {
		if path.Base(path.Dir(name)) != metalog.PartitionDir {
			continue
		}
		if strings.HasSuffix(name, "index") {
			delete(evolved, name) // the batches move
		}
		if !corpus.IsRecords(name) {
			continue
		}

		var rewritten []byte
		for data := file.Data; len(data) > 0; {
			batch, err := record.ParseHeader(data)
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			var records []record.Record
			var it record.Iterator
			for it.Start(&batch, data[:batch.Size()]); it.Next(); {
				r := *it.Record()
				rec, _, err := metadata.Decode(r.Value)
				if !batch.Control() && err == nil && rec.APIKey() == typ.APIKey {
					r.Value = evolve(rec, typ.Highest())
					isChanged = true
				}
				records = append(records, r)
			}
			rewritten = record.AppendBatch(rewritten, batch, records)
			data = data[batch.Size():]
		}
		evolved[name] = &fstest.MapFile{Data: rewritten}
	}
	return evolved, isChanged
}

// A newerPromise is what a command must answer if it cannot read a record about nodes or partitions.
type newerPromise int

const (
	staysBad        newerPromise = iota // the answer for the original log is a refusal
	stillStarts                         // exit code 0
	hasNoVerdict                        // exit code 2
	showsNoOK                           // no partition is "ok"
	refusesNewer                        // a refusal, even if the record can be decoded
	advisesNoFormat                     // no fix that ensure would refuse
	printsSame                          // the original text if the record can be decoded, and never a new problem
)

type newerQuestion struct {
	invocation string
	promise    newerPromise
}

type newerAnswer struct {
	code   int
	output string
}

// runSpecific matches the notes about extensions, and the lines with the paths of one run.
var runSpecific = regexp.MustCompile(`(?m)^.*(newer than this kraftctl|controller1).*\n`)

func withoutNotes(a newerAnswer) string { return runSpecific.ReplaceAllString(a.output, "") }

// unmet returns the expectation that got does not meet, or "".
func (q newerQuestion) unmet(original, got newerAnswer, isReadable, isAboutClients bool) string {
	const exitNoVerdict, exitRefused = 2, 3
	const problem = "problem with the metadata record"
	countOK := func(a newerAnswer) int { return strings.Count(a.output, " ok") }

	switch {
	case q.promise == refusesNewer && got.code != exitRefused:
		return "a refusal"
	case q.promise == refusesNewer:
	case isReadable && (got.code != original.code || countOK(got) != countOK(original)):
		return "the original answer"
	case q.promise == printsSame && isReadable && withoutNotes(got) != withoutNotes(original):
		return "the original text"
	case strings.Count(got.output, problem) > strings.Count(original.output, problem):
		return "no new problem"
	case q.promise == advisesNoFormat && !isAboutClients && strings.Contains(got.output, "kraftctl ensure "):
		return "no advice to format"
	case original.code != 0 && got.code == 0:
		return "no better answer"
	case q.promise == stillStarts && got.code != 0:
		return "a start"
	case isReadable || isAboutClients:
	case q.promise == hasNoVerdict && got.code != exitNoVerdict:
		return "no verdict"
	case q.promise == showsNoOK && countOK(got) > 0:
		return `no partition that is "ok"`
	}
	return ""
}

// A newerSituation is a recorded cluster. $ROOT has its files, and a controller at $SERVER serves leaderDir.
type newerSituation struct {
	name      string
	files     fstest.MapFS
	leaderDir string
	questions []newerQuestion
}

const lostDiskClusterID = "4L6g3nShT-eMCtK--X86sw"

// ask returns the answer to each question about files.
func (s newerSituation) ask(t *testing.T, files fstest.MapFS) []newerAnswer {
	t.Helper()
	quorum, err := simulate.NewQuorum(files, path.Join(s.leaderDir, metalog.PartitionDir))
	if err != nil {
		t.Fatal(err)
	}
	quorum.Leader = 1
	quorum.ClusterID = lostDiskClusterID
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go quorum.ServeController(quorum.Leader, listener)

	root := t.TempDir()
	vars := map[string]string{
		"ROOT": root, "SERVER": listener.Addr().String(), "NEXT": release.Next().String(), "ID": lostDiskClusterID,
	}
	if err := os.CopyFS(root, files); err != nil {
		t.Fatal(err)
	}
	placeholders := strings.NewReplacer("@DIR@", filepath.ToSlash(root), "@SERVER@", vars["SERVER"])
	for name, file := range files {
		if path.Dir(name) == "." && strings.HasSuffix(name, ".properties") {
			writeFile(t, filepath.Join(root, name), []byte(placeholders.Replace(string(file.Data))))
		}
	}

	answers := make([]newerAnswer, len(s.questions))
	for i, q := range s.questions {
		answers[i].code, answers[i].output = runExpanded(t, q.invocation, vars)
	}
	return answers
}

// filesBelow returns the files in dir, with names that are relative to dir.
func filesBelow(files fstest.MapFS, dir string) fstest.MapFS {
	below := fstest.MapFS{}
	for name, file := range files {
		if rest, isInside := strings.CutPrefix(name, dir+"/"); isInside {
			below[rest] = file
		}
	}
	return below
}

func newerSituations(t *testing.T) []newerSituation {
	t.Helper()
	const allNodes = "$ROOT/n1.properties $ROOT/n11.properties $ROOT/n12.properties"

	lostDisk := filesBelow(corpus.Load(t, repoPath("testdata/corpus"), "empty-disk"), "empty-disk/4.3.1")
	lostDisk["broker.properties"] = &fstest.MapFile{Data: []byte("process.roles=broker\nnode.id=13\n" +
		"log.dirs=@DIR@/empty\nlisteners=PLAINTEXT://127.0.0.1:2\ncontroller.listener.names=CONTROLLER\n" +
		"controller.quorum.voters=1@@SERVER@\n")}

	pair := filesBelow(corpus.Load(t, repoPath("testdata/starts"), "bases"), "pair-4.3.1")
	stopped := filesBelow(pair, "now")
	for _, name := range []string{"n1.properties", "n11.properties", "n12.properties"} {
		stopped[name] = &fstest.MapFile{Data: pair[name].Data}
	}

	return []newerSituation{
		{
			name: "lost disk", files: lostDisk, leaderDir: "controller1",
			questions: []newerQuestion{
				{"kraftctl ensure $ROOT/broker.properties -t $ID --kafka-version $NEXT", staysBad},
				{"kraftctl ensure $ROOT/broker.properties -t $ID --kafka-version 4.3", staysBad},
				{"kraftctl format $ROOT/broker.properties -t $ID --kafka-version 4.3", staysBad},
				{"kraftctl status $ROOT/controller1", hasNoVerdict},
				{"kraftctl doctor $ROOT/controller1 --kafka-version $NEXT", staysBad},
				{"kraftctl restart-order $ROOT/controller1", hasNoVerdict},
				{"kraftctl inspect impact $ROOT/controller1 --down 11", hasNoVerdict},
				{"kraftctl inspect partitions kafka://$SERVER", showsNoOK},
				{"kraftctl inspect partitions $ROOT/controller1 --offline", hasNoVerdict},
				{"kraftctl inspect topics $ROOT/controller1 --under-replicated", hasNoVerdict},
				{"kraftctl preflight kafka://$SERVER --kafka-version $NEXT", hasNoVerdict},
				{"kraftctl preflight -c $ROOT/broker.properties --kafka-version $NEXT", advisesNoFormat},
				{"kraftctl inspect features $ROOT/controller1", printsSame},
				{"kraftctl inspect configs $ROOT/controller1", printsSame},
				{"kraftctl inspect timeline $ROOT/controller1", printsSame},
				{"kraftctl inspect timeline $ROOT/controller1 --kind broker-fenced", printsSame},
				{"kraftctl export $ROOT/controller1", printsSame},
			},
		},
		{
			name: "stopped cluster", files: stopped, leaderDir: "n1/a",
			questions: []newerQuestion{
				{"kraftctl ensure $ROOT/n1.properties -t auto --kafka-version $NEXT", stillStarts},
				{"kraftctl ensure $ROOT/n11.properties -t auto --kafka-version $NEXT", stillStarts},
				{"kraftctl ensure $ROOT/n12.properties -t auto --kafka-version 4.3", stillStarts},
				{"kraftctl preflight " + allNodes + " --kafka-version $NEXT", hasNoVerdict},
				{"kraftctl recover plan $ROOT/n1/a --dead 1 --as-node 1 --allow-unseen-brokers", refusesNewer},
			},
		},
	}
}

// TestNewerRecordsNeverImproveAnAnswer rewrites recorded logs with each record type in turn at a higher
// version, or with an unknown type.
func TestNewerRecordsNeverImproveAnAnswer(t *testing.T) {
	evolutions := map[string]evolution{"tagged": addTaggedField, "ordinary": addOrdinaryField, "type": replaceType}
	for shift, s := range newerSituations(t) {
		original := s.ask(t, s.files)
		for i, q := range s.questions {
			mustFail := q.promise == staysBad
			mustPass := q.promise == stillStarts
			if got := original[i]; mustFail && got.code == 0 || mustPass && got.code != 0 {
				t.Errorf("%s: exit code %d for the original log\n%s", q.invocation, got.code, got.output)
			}
		}

		for typeIndex, typ := range metadata.Types() {
			for nameIndex, name := range sliceutil.SortedKeys(evolutions) {
				// The sample has one evolution of each type, and another one in the next situation.
				if !sampling.Includes(shift+typeIndex+nameIndex, len(evolutions)) {
					continue
				}

				files, isChanged := evolveLogs(t, s.files, typ, evolutions[name])
				if !isChanged {
					continue
				}
				t.Run(fmt.Sprintf("%s/%s/%s", s.name, typ.Name, name), func(t *testing.T) {
					t.Parallel()
					isAboutClients := name == "ordinary" && typ.Name == "ProducerIdsRecord"
					for i, got := range s.ask(t, files) {
						q := s.questions[i]
						if want := q.unmet(original[i], got, name == "tagged", isAboutClients); want != "" {
							t.Errorf("%s: exit code %d (originally %d), want %s\n%.1500s",
								q.invocation, got.code, original[i].code, want, got.output)
						}
					}
				})
			}
		}
	}
}
