package inspect

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// overview is the report of inspect state without a PATH. Its JSON form is stable.
type overview struct {
	Version     int                 `json:"version"`
	Offset      int64               `json:"offset"` // of the last record in the state
	Epoch       int32               `json:"epoch"`
	Time        string              `json:"time"`
	Leader      int32               `json:"leaderId"`
	KRaft       int16               `json:"kraftVersion"`
	Metadata    string              `json:"metadataVersion"`
	Features    []format.NamedLevel `json:"features"`
	Migration   string              `json:"migrationState,omitempty"`
	Voters      []int32             `json:"voterIds"`
	Brokers     map[string]int      `json:"brokerStates"` // the number of brokers in each state
	Controllers []int32             `json:"controllerIds"`
	Topics      int                 `json:"topicCount"`
	partitionCounts
	Configs int `json:"configCount"` // the number of resources with dynamic configs
	Quotas  int `json:"quotaCount"`
	Users   int `json:"userCount"`
	ACLs    int `json:"aclCount"`
	Tokens  int `json:"tokenCount"`
}

// partitionCounts counts all partitions, and those in each abnormal condition.
type partitionCounts struct {
	All             int `json:"partitionCount"`
	Offline         int `json:"offlineCount"`
	UnderReplicated int `json:"underReplicatedCount"`
	Reassigning     int `json:"reassigningCount"`
	Recovering      int `json:"recoveringCount"`
}

// count adds p to the counts.
func (c *partitionCounts) count(p *image.Partition) {
	c.All++
	if p.Offline() {
		c.Offline++
	}
	if p.UnderReplicated() {
		c.UnderReplicated++
	}
	if p.Reassigning() {
		c.Reassigning++
	}
	if isRecovering(p) {
		c.Recovering++
	}
}

// newOverview summarizes img.
func newOverview(img *image.Image) overview {
	o := overview{
		Version:     1,
		Offset:      img.Provenance.Offset,
		Epoch:       img.Provenance.Epoch,
		Time:        image.FormatTime(img.Provenance.Timestamp),
		Leader:      img.Leader.ID,
		KRaft:       img.KRaftVersion,
		Metadata:    metadataVersionName(img),
		Features:    featureList(img),
		Voters:      append([]int32{}, sliceutil.SortedKeys(img.Voters)...), // never null
		Controllers: append([]int32{}, sliceutil.SortedKeys(img.Controllers)...),
		Brokers:     map[string]int{},
		Topics:      img.Topics.Len(),
		Configs:     len(img.Configs),
		Quotas:      len(img.Quotas),
		Users:       len(img.Users),
		ACLs:        len(img.ACLs),
		Tokens:      len(img.Tokens),
	}
	if img.Migration != nil {
		o.Migration = image.EnumName(image.MigrationStates, *img.Migration)
	}
	for _, b := range img.Brokers {
		o.Brokers[b.State()]++
	}

	var partition image.Partition // declared here so that it is not allocated for each partition
	for id := range img.Topics.IDs() {
		for partition = range img.Topics.ByID(id).Partitions() {
			o.count(&partition)
		}
	}
	return o
}

// writeOverview writes the text form of o, which summarizes img.
func writeOverview(out io.Writer, img *image.Image, o *overview) error {
	tab := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	if img.Provenance.Timestamp == 0 { // the state comes from bootstrap.checkpoint
		fmt.Fprintln(tab, "as of\tthe time of formatting (the node has never been started)")
	} else {
		fmt.Fprintf(tab, "as of\toffset %d, epoch %d, %s\n", o.Offset, o.Epoch, o.Time)
	}
	fmt.Fprintf(tab, "active controller\t%s\n", leaderText(img))
	fmt.Fprintf(tab, "metadata.version\t%s\n", o.Metadata)
	if features := featureTexts(o.Features); len(features) > 0 {
		fmt.Fprintf(tab, "features\t%s\n", strings.Join(features, ", "))
	}
	if o.Migration != "" && o.Migration != "NONE" {
		fmt.Fprintf(tab, "migration\t%s\n", o.Migration)
	}

	if len(o.Voters) > 0 {
		fmt.Fprintf(tab, "voters\t%s (kraft.version %d)\n", text.IDList(o.Voters), o.KRaft)
	}
	controllers := "none"
	if len(o.Controllers) > 0 {
		controllers = text.IDList(o.Controllers)
	}
	fmt.Fprintf(tab, "controllers\t%s\n", controllers)
	fmt.Fprintf(tab, "brokers\t%s\n", brokerStatesText(o.Brokers))

	fmt.Fprintf(tab, "topics\t%d\n", o.Topics)
	p := o.partitionCounts
	fmt.Fprintf(tab, "partitions\t%d (%d offline, %d under-replicated, %d reassigning, %d recovering)\n",
		p.All, p.Offline, p.UnderReplicated, p.Reassigning, p.Recovering)
	fmt.Fprintf(tab, "other\t%s, %s, %s, %s, %s\n",
		text.Count(o.Configs, "resource")+" with dynamic configs", text.Count(o.Quotas, "quota entity"),
		text.Count(o.Users, "SCRAM credential"), text.Count(o.ACLs, "ACL"), text.Count(o.Tokens, "delegation token"))
	return tab.Flush()
}

// brokerStatesText formats the number of brokers in each state, as in "2 active, 1 fenced".
func brokerStatesText(counts map[string]int) string {
	if len(counts) == 0 {
		return "none"
	}
	var parts []string
	for _, state := range sliceutil.SortedKeys(counts) {
		parts = append(parts, fmt.Sprintf("%d %s", counts[state], state))
	}
	return strings.Join(parts, ", ")
}

// metadataVersionName returns the name of the finalized metadata.version, or its level if no
// known Kafka version has that level. It returns "" if the feature is not finalized.
func metadataVersionName(img *image.Image) string {
	level, ok := img.Features[image.MetadataVersionFeature]
	if !ok {
		return ""
	}
	if name := release.MetadataVersionName(level); name != "" {
		return name
	}
	return fmt.Sprint(level)
}

// featureList returns the finalized feature levels, sorted by name. The result is not nil.
func featureList(img *image.Image) []format.NamedLevel {
	list := []format.NamedLevel{}
	for _, name := range sliceutil.SortedKeys(img.Features) {
		list = append(list, format.NamedLevel{Name: name, Level: img.Features[name]})
	}
	return list
}

// featureTexts formats each feature other than metadata.version as "NAME LEVEL".
func featureTexts(features []format.NamedLevel) []string {
	var texts []string
	for _, f := range features {
		if f.Name != image.MetadataVersionFeature {
			texts = append(texts, fmt.Sprintf("%s %d", text.Escape(f.Name), f.Level))
		}
	}
	return texts
}

// leaderText describes the active controller and its epoch, and the offset of its election if
// that is known.
func leaderText(img *image.Image) string {
	leader := img.Leader
	switch {
	case leader.ID < 0:
		return "unknown (the available records contain no election)"
	case leader.Offset < 0:
		return fmt.Sprintf("node %d, epoch %d (from the quorum-state file)", leader.ID, leader.Epoch)
	}
	return fmt.Sprintf("node %d, epoch %d, since offset %d", leader.ID, leader.Epoch, leader.Offset)
}
