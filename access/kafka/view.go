package kafka

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// View presents the committed metadata of a running cluster as a log directory, which package
// metalog reads like one on disk. Files are fetched from the leader when they are opened, and
// are kept until the view is closed. Listing the partition directory again makes new records
// visible. A View is not safe for concurrent use.
//
//	meta.properties       the leader's identity; the cluster ID may be empty
//	__cluster_metadata-0/
//	  quorum-state        the leader and its epoch
//	  S-….checkpoint      the snapshot at the log start offset S, if there is one
//	  S.log               the log up to the newest snapshot
//	  E-….checkpoint      the newest snapshot, which ends at offset E
//	  E.log               the rest of the log
type View struct {
	Name string // the leader's address, for use in messages

	options   ViewOptions
	leader    leader
	downloads *Downloads  // options.Downloads, or else the view's own
	listing   *listing    // the snapshots and segments
	tree      fs.FS       // serves all files
	logStart  logPosition // the first position that can be fetched

	// generation counts the listings of the partition directory. A file fetches new records
	// at most once per generation, so its size is stable between two listings.
	generation int

	deletions int  // the number of consecutive downloads that failed because of a deletion
	expired   bool // whether the leader has deleted a listed file, so that list must run again
}

// ViewOptions configures a [View].
type ViewOptions struct {
	Now time.Time // the modification time of all files

	// OnlyState allows the view to omit the files before the newest snapshot. Finding them takes
	// several requests, and up to Kafka 4.2, as much as 8 MiB.
	OnlyState bool

	// Since, if it is not zero, allows the view to omit the records before that time, in Unix
	// milliseconds. No snapshot then precedes its first records.
	Since int64

	// Downloads, if not nil, keeps the fetched files for other views. The caller must close it.
	Downloads *Downloads
	// MissingSnapshots, if not nil, is shared with other views.
	MissingSnapshots *MissingSnapshots
}

// OpenView locates the leader and lists its metadata files. It takes ownership of c, which it
// closes on error, and otherwise when the view is closed.
func OpenView(c *Cluster, options ViewOptions) (*View, error) {
	options.MissingSnapshots = cmp.Or(options.MissingSnapshots, &MissingSnapshots{})
	v := &View{options: options, leader: leader{cluster: c}, downloads: cmp.Or(options.Downloads, &Downloads{})}
	if err := v.list(); err != nil {
		return nil, errors.Join(err, v.Close())
	}
	return v, nil
}

// Follow makes the view wait six times as long for a new leader, so that a caller that tails
// the log survives an election.
func (v *View) Follow() { v.leader.following = true }

// Close closes the connections and deletes the fetched data, unless that data is shared.
func (v *View) Close() error {
	err := v.leader.cluster.Close()
	if v.options.Downloads == nil {
		err = errors.Join(err, v.downloads.Close())
	}
	return err
}

// Open implements [fs.FS]. It fetches the file.
func (v *View) Open(name string) (fs.File, error) { return v.tree.Open(name) }

// Stat implements [fs.StatFS]. It does not fetch the file.
func (v *View) Stat(name string) (fs.FileInfo, error) { return fs.Stat(v.tree, name) }

// ReadDir implements [fs.ReadDirFS]. Listing the partition directory makes the records
// visible that were committed since the last listing. If the leader has deleted one of the
// files, ReadDir replaces all of them with the leader's current files.
func (v *View) ReadDir(name string) ([]fs.DirEntry, error) {
	if name == metalog.PartitionDir {
		v.generation++
		if v.expired {
			if err := v.list(); err != nil {
				return nil, err
			}
		}
	}
	return fs.ReadDir(v.tree, name)
}

// list rebuilds the set of files.
func (v *View) list() error {
	// This fetch returns no records. It identifies the leader, whose files may be known already.
	if _, err := v.leader.fetch(atOffset(offsetPastEnd), smallFetchBytes); err != nil {
		return err
	}
	v.Name = v.leader.server
	listing := v.downloads.listingOf(v.leader.leaderInfo, v.listing)
	files := v.leader.identityFiles(v.options.Now)

	listing.mu.Lock()
	defer listing.mu.Unlock()
	if err := listing.addNewestFiles(&v.leader); err != nil {
		return err
	}
	if err := v.addHistory(listing); err != nil {
		return err
	}

	for name, content := range listing.files {
		f := &remoteFile{download: content, view: v}
		files[path.Join(metalog.PartitionDir, name)] = inputfs.Content{R: f, Grow: f.grow, Modified: v.options.Now}
	}
	v.tree = inputfs.Files(files)
	v.listing = listing
	v.logStart = listing.start
	v.expired = false
	return nil
}

// addHistory adds the files before the newest snapshot that the view's options require.
func (v *View) addHistory(listing *listing) error {
	switch {
	case v.options.OnlyState:
		return nil
	case v.options.Since != 0:
		return listing.addRecordsSince(&v.leader, v.options.Since, v.options.MissingSnapshots)
	default:
		return listing.addOlderFiles(&v.leader, v.options.MissingSnapshots)
	}
}

// noteDeleted records that the leader deleted data before it was fetched, as happens some
// time after a newer snapshot, and returns the error to report. what describes the data.
// Until this has happened maxAttempts times in a row, the error wraps [fs.ErrNotExist], and
// the caller can recover by listing the directory again.
func (v *View) noteDeleted(what string) error {
	v.deletions++
	if v.deletions < maxAttempts {
		v.expired = true
		return fault.New(fault.Failure, "run the command again", "%s deleted %s before it could be read: %w",
			v.Name, what, fs.ErrNotExist)
	}
	return fault.New(fault.Failure,
		"run the command over a faster connection, or run 'kraftctl backup' on a controller's machine",
		"%s deletes its snapshots faster than they can be read over this connection", v.Name)
}
