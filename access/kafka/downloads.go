package kafka

import (
	"errors"
	"sync"

	"github.com/kraftctl/kraftctl/internal/inputfs"
)

// Downloads stores the files that views have fetched. Views of the same leader that share a
// Downloads fetch each snapshot and each record only once. The zero value is ready for use, and
// is safe for concurrent use.
type Downloads struct {
	mu       sync.Mutex
	listings map[leaderInfo]*listing
	spools   []*inputfs.Spool // including those of replaced listings, which may still be read
}

// Close deletes the fetched data.
func (d *Downloads) Close() (err error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	for _, spool := range d.spools {
		err = errors.Join(err, spool.Close())
	}
	return err
}

// listingOf returns the listing of a leader's files, which is empty on first use. It replaces
// the listing expired, which may be nil, instead of returning it.
//
// A cluster ID would not identify a log: each controller takes its own snapshots, and two
// leaders of one cluster can have different records at the same offset.
func (d *Downloads) listingOf(leader leaderInfo, expired *listing) *listing {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.listings == nil {
		d.listings = map[leaderInfo]*listing{}
	}
	if current := d.listings[leader]; current == nil || current == expired {
		d.listings[leader] = &listing{storage: d, files: map[string]*download{}}
	}
	return d.listings[leader]
}

// newSpool returns the storage for one file.
func (d *Downloads) newSpool() *inputfs.Spool {
	d.mu.Lock()
	defer d.mu.Unlock()

	spool := inputfs.NewSpool("")
	d.spools = append(d.spools, spool)
	return spool
}
