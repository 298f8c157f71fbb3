package backup

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/rescue/archive"
)

// Details are what the manifest of a backup says beside its files, so that nothing has to be replayed to know what is in it.
type Details struct {
	// NodeID, ClusterID and DirectoryID are those of meta.properties; DirectoryID is empty where that has none.
	NodeID      int32  `json:"nodeId"`
	ClusterID   string `json:"clusterId"`
	DirectoryID string `json:"directoryId,omitempty"`
	// MetadataVersion is the level's name, such as "4.3-IV0", or its number where this build does not know it; empty before the
	// first record of it.
	MetadataVersion string `json:"metadataVersion"`
	KRaftVersion    int16  `json:"kraftVersion"` // 1 where the voters are in the log (KIP-853)
	// Voters are those of the log, or of quorum-state where they are configured; none where neither names them.
	Voters []Voter `json:"voters"`
	// Snapshot is the name of the newest snapshot in the backup; empty for a log from its beginning.
	Snapshot string `json:"snapshot,omitempty"`
	// FirstOffset is the first offset of the log in the backup, EndOffset the one after the last, that of the snapshot where
	// there is no log after it.
	FirstOffset int64 `json:"firstOffset"`
	EndOffset   int64 `json:"endOffset"`
	// LastEpoch is the leader epoch of the last record, LastTime when it was written; empty where there is no log.
	LastEpoch int32    `json:"lastEpoch"`
	LastTime  string   `json:"lastTime,omitempty"`
	Whole     bool     `json:"whole"`         // all of the retained log was asked for, not only what makes up the present state
	Cut       *Cut     `json:"cut,omitempty"` // shows what of the log was left out at its end; nil for nothing
	Objects   Objects  `json:"objects"`
	Warnings  []string `json:"warnings"` // worth knowing, such as a snapshot that was passed over because it is damaged
}

// Voter is a voter of the quorum.
type Voter struct {
	ID          int32    `json:"nodeId"`
	DirectoryID string   `json:"directoryId,omitempty"`
	Endpoints   []string `json:"endpoints,omitempty"`
}

// Cut is what was left out at the end of the log.
type Cut struct {
	Reason  string `json:"reason"`   // "unfinished": a batch that was being written, or "damage": all that follows a damaged place
	Bytes   int64  `json:"cutBytes"` // how much was left out
	Message string `json:"message"`  // says what is there
}

// Reasons of a [Cut].
const (
	Unfinished = "unfinished"
	Damaged    = "damage"
)

// Objects count what a cluster has.
type Objects struct {
	Topics      int `json:"topicCount"`
	Partitions  int `json:"partitionCount"`
	Brokers     int `json:"brokerCount"`
	Controllers int `json:"controllerCount"`
	Configs     int `json:"configCount"`
	Quotas      int `json:"quotaCount"`
	ACLs        int `json:"aclCount"`
	Users       int `json:"userCount"`
	Tokens      int `json:"tokenCount"`
}

// ParseDetails returns the details of a backup's manifest.
func ParseDetails(m *archive.Manifest) (*Details, error) {
	if m.Kind != archive.Backup {
		return nil, fmt.Errorf("the archive is a %s, not a backup", m.Kind)
	}
	d := &Details{}
	if err := json.Unmarshal(m.Details, d); err != nil {
		return nil, fmt.Errorf("cannot read the backup details in the manifest: %w", err)
	}
	return d, nil
}

// state shows what an image holds. configured are the voters of a quorum that has them in its configuration.
func (d *Details) state(img *image.Image, configured []int32) {
	d.Objects = Objects{
		Topics: img.Topics.Len(), Partitions: img.Topics.Partitions(), Brokers: len(img.Brokers), Controllers: len(img.Controllers),
		Quotas: len(img.Quotas), ACLs: len(img.ACLs), Users: len(img.Users), Tokens: len(img.Tokens),
	}
	for _, values := range img.Configs {
		d.Objects.Configs += len(values)
	}
	d.KRaftVersion = img.KRaftVersion
	if level, ok := img.Features[image.MetadataVersionFeature]; ok {
		d.MetadataVersion = cmp.Or(release.MetadataVersionName(level), fmt.Sprint(level))
	}
	d.Voters = []Voter{}
	for _, id := range slices.Sorted(maps.Keys(img.Voters)) {
		v := img.Voters[id]
		d.Voters = append(d.Voters, Voter{ID: id, DirectoryID: v.Directory.String(), Endpoints: text.Strings(v.Endpoints)})
	}
	if len(d.Voters) == 0 {
		for _, id := range configured {
			d.Voters = append(d.Voters, Voter{ID: id})
		}
	}
}

// Lines say in words what the details of a backup say.
func (d *Details) Lines() []string {
	node := fmt.Sprintf("node %d of cluster %s", d.NodeID, cmp.Or(d.ClusterID, "(unknown ID)"))
	if d.DirectoryID != "" {
		node += ", directory ID " + d.DirectoryID
	}
	lines := []string{
		node,
		fmt.Sprintf("metadata.version %s, kraft.version %d", cmp.Or(d.MetadataVersion, "unknown"), d.KRaftVersion),
		"metadata log: " + d.extent(),
	}
	if len(d.Voters) > 0 {
		lines = append(lines, "voters: "+strings.Join(text.Strings(d.Voters), ", "))
	}
	lines = append(lines, "contains "+d.Objects.String())
	if c := d.Cut; c != nil {
		lines = append(lines, fmt.Sprintf("the backup omits the last %s of the metadata log; %s",
			text.Count(c.Bytes, "byte"), c.Message))
	}
	for _, w := range d.Warnings {
		lines = append(lines, "warning: "+w)
	}
	return lines
}

// String counts them in words.
func (o Objects) String() string {
	return strings.Join([]string{
		text.Count(o.Topics, "topic"), text.Count(o.Partitions, "partition"), text.Count(o.Brokers, "broker"), text.Count(o.Controllers, "controller"),
		text.Count(o.Configs, "configuration"), text.Count(o.Quotas, "quota"), text.Count(o.ACLs, "ACL"),
		text.Count(o.Users, "SCRAM credential"), text.Count(o.Tokens, "delegation token"),
	}, ", ")
}

func (d *Details) extent() string {
	var parts []string
	if d.Snapshot != "" {
		name := metalog.ParseName(d.Snapshot)
		parts = append(parts, fmt.Sprintf("snapshot with end offset %d (%s)", name.Offset, d.Snapshot))
	}
	if d.LastTime != "" {
		parts = append(parts, fmt.Sprintf("offsets %d to %d, leader epoch %d, last written %s",
			d.FirstOffset, d.EndOffset-1, d.LastEpoch, d.LastTime))
	}
	if len(parts) == 0 {
		return "empty"
	}
	return strings.Join(parts, "; ")
}

func (v Voter) String() string {
	if len(v.Endpoints) == 0 {
		return fmt.Sprintf("node %d", v.ID)
	}
	return fmt.Sprintf("node %d (%s)", v.ID, strings.Join(v.Endpoints, " "))
}
