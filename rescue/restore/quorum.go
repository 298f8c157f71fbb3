package restore

import (
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/archive"
	"github.com/kraftctl/kraftctl/rescue/backup"
)

// Role is what a node is in the quorum.
type Role string

const (
	StaticVoter  Role = "static voter"  // one of the voters of controller.quorum.voters, as far as the backup says
	DynamicVoter Role = "dynamic voter" // has the ID and the directory ID of a voter in the log
	FormerVoter  Role = "former voter"  // has the ID of a voter in the log, and another directory ID: to the quorum it is somebody else
	Observer     Role = "observer"      // not among the voters: a broker, or a controller that may join
	Unknown      Role = "unknown"       // of a backup that names no voters
)

func (p *Plan) dynamic() bool { return p.details.KRaftVersion > 0 }

func (p *Plan) voter() (backup.Voter, bool) {
	for _, v := range p.details.Voters {
		if v.ID == p.NodeID {
			return v, true
		}
	}
	return backup.Voter{}, false
}

func (p *Plan) votes() bool { return p.Role == StaticVoter || p.Role == DynamicVoter }

func (p *Plan) decideRole() error {
	p.Role = p.role()
	return nil
}

func (p *Plan) role() Role {
	v, found := p.voter()
	switch {
	case len(p.details.Voters) == 0:
		return Unknown
	case !found:
		return Observer
	case !p.dynamic():
		return StaticVoter
	case v.DirectoryID == p.DirectoryID && p.DirectoryID != "":
		return DynamicVoter
	}
	return FormerVoter
}

const (
	stateKept = "kept"
	stateNext = "next epoch"
	stateNew  = "new epoch"
	stateNone = "none"
)

// decideQuorumState keeps the vote of the node that cast it: it must not vote again in that epoch. Any other identity begins in the
// next epoch, of which nobody has heard. It may have led the epoch of the backup, and a voter that does not know so dies when another
// says it: "Cannot transition to Follower with leader 3 and epoch 2 since it matches the local node.id" (seen on 4.3.1).
// A log that advances producer IDs and epochs ends in a new epoch, in which no node has voted.
func (p *Plan) decideQuorumState() error {
	p.QuorumState = stateNone
	text, err := fs.ReadFile(p.archive.FS, quorumStateName)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	next, err := metalog.ParseQuorum(text)
	if err != nil {
		return refuse("use another backup", "%s: %s: %v", p.opts.File, quorumStateName, err)
	}
	if p.sameNode() && p.Role != FormerVoter && !p.advances() {
		p.QuorumState = stateKept
		return nil
	}
	next.LeaderID, next.VotedID, next.VotedDirectoryID = -1, -1, clusterid.ID{}
	if p.advances() {
		p.QuorumState = stateNew
		next.LeaderEpoch = p.continuation.epoch
	} else {
		p.QuorumState = stateNext
		next.LeaderEpoch = max(next.LeaderEpoch, p.details.LastEpoch) + 1
	}
	p.quorum = next.Marshal()
	return nil
}

func (p *Plan) listFiles() error {
	for _, entry := range p.archive.Manifest.Files {
		switch {
		case entry.Name == metaprops.Name:
			continue
		case slices.ContainsFunc(p.continuation.files, func(f stage.File) bool { return f.Path == entry.Name }):
			continue
		case entry.Name != metalog.BootstrapName && path.Dir(entry.Name) != metalog.PartitionDir:
			return refuse("pass an archive created by 'kraftctl backup'",
				"%s contains the unexpected file %q", p.opts.File, entry.Name)
		case entry.Name == quorumStateName && p.quorum != nil:
			p.add(stage.Bytes(entry.Name, 0o666, p.quorum), writtenNew)
			continue
		}
		p.add(p.stagedFile(entry), fromBackup)
	}
	for _, file := range p.continuation.files {
		p.add(file, writtenNew)
	}
	p.Files = append(p.Files, File{Path: metaprops.Name, Origin: writtenNew})
	return nil
}

func (p *Plan) add(file stage.File, origin string) {
	p.staged = append(p.staged, file)
	p.Files = append(p.Files, File{Path: file.Path, Size: file.Size, Origin: origin})
}

// stagedFile returns a file of the archive, whose checksums were verified when it was opened. Its owner can read it in any case.
func (p *Plan) stagedFile(entry archive.Entry) stage.File {
	mode, _ := strconv.ParseUint(entry.Mode, 8, 32)
	open := func() (io.ReadCloser, error) { return p.archive.FS.Open(entry.Name) }
	return stage.File{Path: entry.Name, Size: entry.Size, SHA256: entry.SHA256, Mode: fs.FileMode(mode).Perm() | 0o400, Open: open}
}

func (p *Plan) otherVoters() []int32 {
	var ids []int32
	for _, v := range p.details.Voters {
		if v.ID != p.NodeID {
			ids = append(ids, v.ID)
		}
	}
	slices.Sort(ids)
	return ids
}
