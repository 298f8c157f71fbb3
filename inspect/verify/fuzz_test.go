package verify_test

import (
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// FuzzLog replaces one file of a valid log with arbitrary bytes. Verification must not
// panic, and every problem must have a kind and a message.
func FuzzLog(f *testing.F) {
	const maxSeedSize = 3000 // in bytes; small seeds keep fuzzing fast
	original := corpus.Load(f, corpusDir, "snapshots")
	names := []string{
		"00000000000000001781.log",
		"00000000000000001781.index",
		"00000000000000001781.timeindex",
		"leader-epoch-checkpoint",
		"quorum-state",
		"partition.metadata",
		"00000000000000001781.snapshot",
		"00000000000000002110-0000000001.checkpoint",
	}
	for i, name := range names {
		data := original[logDir+"/"+name].Data
		f.Add(uint8(i), data[:min(len(data), maxSeedSize)])
	}

	f.Fuzz(func(t *testing.T, fileIndex uint8, data []byte) {
		const dir = "d/" + metalog.PartitionDir
		files := fstest.MapFS{}
		for _, name := range names {
			files[dir+"/"+name] = original[logDir+"/"+name]
		}
		replaced := names[int(fileIndex)%len(names)]
		files[dir+"/"+replaced] = &fstest.MapFile{Data: data}

		for _, file := range verifyDir(t, files, dir).Files {
			for _, p := range file.Problems {
				if p.Kind == "" {
					t.Errorf("%s: problem %+v has no kind", file.Path, p)
				}
				if p.Message == "" {
					t.Errorf("%s: problem %+v has no message", file.Path, p)
				}
			}
		}
	})
}
