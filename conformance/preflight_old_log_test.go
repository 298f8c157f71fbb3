//go:build conformance

package conformance

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestOldLogIsIgnored moves the metadata log of a combined node aside twice. The node must
// start each time, and must not change the old logs.
func TestOldLogIsIgnored(t *testing.T) {
	t.Parallel()
	requireFullSuite(t)
	for version, metadataVersion := range map[string]int16{"3.5.2": release.LevelScram, "3.7.2": release.LevelStray} {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			n := newNodes(t, k, combinedRoles, 1)[0]
			staticQuorum(t, n)
			n.format(t)
			h := newHost(t, k)
			h.start(t, n)
			waitForBroker(t, n)

			const moves = 2
			segments := map[string]string{}
			for range moves {
				// The name of an old log has the time in seconds, and a restart can take less.
				time.Sleep(time.Second)
				h.send(t, "stop 1")
				operator{kafka: k}.run(t, copies.MoveAsideCommand(n.logDir, metadataVersion))
				for _, dir := range globFiles(t, n.logDir, copies.OldLogName("*", metadataVersion)) {
					segment := filepath.Join(dir, metalog.SegmentName(0))
					if _, isKnown := segments[segment]; !isKnown {
						segments[segment] = mustReadFile(t, segment)
					}
				}
				h.start(t, n)
				waitForBroker(t, n)
			}

			if len(segments) != moves {
				t.Errorf("found %d old logs, want %d", len(segments), moves)
			}
			for segment, want := range segments {
				if mustReadFile(t, segment) != want {
					t.Errorf("Kafka has changed %s", segment)
				}
			}
		})
	}
}
