package ondisk

import (
	"io"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func TestReadersAreConcurrentAndBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const count = 1000
		var started atomic.Int64
		release := make(chan struct{})
		go forEachRead(count, func(int) {
			started.Add(1)
			<-release
		})

		synctest.Wait()
		if got := started.Load(); got != MaxReaders {
			t.Errorf("%d reads are in progress, want %d", got, MaxReaders)
		}

		close(release)
		synctest.Wait()
		if got := started.Load(); got != count {
			t.Errorf("%d reads were made, want %d", got, count)
		}
	})
}

func TestPanicOfReaderMakesFactUnknown(t *testing.T) {
	const (
		reads         = 100
		panickingRead = reads / 2
	)
	fact := facts.Gather(func() (bool, error) {
		forEachRead(reads, func(i int) {
			if i == panickingRead {
				panic("hostile file")
			}
		})
		return true, nil
	})
	if fact.Known() {
		t.Errorf("gather() = %+v, want an unknown fact", fact)
	}
	if got := fact.Reason.Cause; got != facts.InternalError {
		t.Errorf("Cause = %s, want %s", got, facts.InternalError)
	}
}

// stalledDisk blocks every attempt to open a segment until resume is closed. It counts those
// attempts by the directory of the segment.
type stalledDisk struct {
	countingDisk
	resume chan struct{}
}

func (d *stalledDisk) Open(name string) (io.ReadCloser, error) {
	if filepath.Ext(name) == facts.SegmentExtension {
		d.count(filepath.Dir(name))
		<-d.resume
	}
	return d.OS.Open(name)
}

func TestDisksAreReadTogetherAfterCrash(t *testing.T) {
	broker := writeBroker(t, afterCrash)
	synctest.Test(t, func(t *testing.T) {
		disk := &stalledDisk{countingDisk: countingDisk{opened: map[string]int{}}, resume: make(chan struct{})}
		defer close(disk.resume)
		node, options := brokerInputs(t, broker, disk, skipUnchangedReplicas)
		go ReadConfigured(node, options)
		synctest.Wait()

		metadataLog := filepath.Join(broker.LogDirs[0], metalog.PartitionDir)
		if disk.opened[metadataLog] == 0 {
			t.Errorf("no segment of %s is being opened, want one", metadataLog)
		}

		stalledReplicas := map[string]int{} // by log directory
		for _, replica := range broker.Replicas {
			stalledReplicas[filepath.Dir(replica)] += disk.opened[replica]
		}
		for _, dir := range broker.LogDirs {
			if stalledReplicas[dir] == 0 {
				t.Errorf("no replica in %s is being read, want at least one", dir)
			}
		}
	})
}
