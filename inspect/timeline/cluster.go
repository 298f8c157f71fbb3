package timeline

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func sorted[V any](m map[int32]V) []int32 { return slices.Sorted(maps.Keys(m)) }

func (o *observer) config(r *metadata.ConfigRecord) {
	if !o.wants(ConfigChanged) {
		return
	}
	old, had := o.image().Configs[image.Resource{Type: r.ResourceType, Name: r.ResourceName}][r.Name]
	hidden := !o.opts.ShowSecrets && release.Sensitive(r.Name)
	was, is := configured(old, had, hidden), configured(r.Value.String, r.Value.Valid, hidden)
	if !had && !r.Value.Valid {
		is = "default (was already unset)"
	}
	name := strings.Clone(r.ResourceName)
	e := o.begin(new(Event), ConfigChanged)
	switch id, err := strconv.ParseInt(name, 10, 32); {
	case name == "":
		name = "defaults (cluster-wide)"
	case r.ResourceType == image.TopicConfig:
		e.Topics = []string{name}
		// The controller writes a new topic's configurations before its partitions.
		topic := o.image().Topics.ByName(name)
		e.isTopicSetup = topic != nil && topic.Len() == 0
	case err == nil:
		e.Nodes = []int32{int32(id)}
	}
	e.Text = fmt.Sprintf("%s %s: %s changed from %s to %s",
		image.NameOr(image.ConfigTypes, r.ResourceType), name, r.Name, was, is)
}

func configured(value string, set, hidden bool) string {
	switch {
	case !set:
		return "default"
	case hidden:
		return release.Redacted
	}
	return strconv.Quote(value)
}

func (o *observer) quota(r *metadata.ClientQuotaRecord) {
	name := image.QuotaOf(r)
	was, is := "none", "none"
	if q := o.image().Quotas[name]; q != nil {
		if v, ok := q.Values[r.Key]; ok {
			was = number(v)
		}
	}
	if !r.Remove {
		is = number(r.Value)
	}
	o.emit(QuotaChanged, nil, "quota %s for %s changed from %s to %s", r.Key, name, was, is)
}

func number(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

func (o *observer) feature(r *metadata.FeatureLevelRecord) {
	old, had := o.image().Features[r.Name]
	switch {
	case !had:
		o.emit(FeatureChanged, nil, "%s was set to %s", r.Name, level(r.Name, r.FeatureLevel))
	case old > r.FeatureLevel:
		o.emit(FeatureChanged, nil, "%s was downgraded from %s to %s",
			r.Name, level(r.Name, old), level(r.Name, r.FeatureLevel))
	case old < r.FeatureLevel:
		o.emit(FeatureChanged, nil, "%s was upgraded from %s to %s",
			r.Name, level(r.Name, old), level(r.Name, r.FeatureLevel))
	}
}

// level returns a feature level as people know it: "21 (3.9-IV0)" for a metadata.version.
func level(feature string, n int16) string {
	if v, ok := release.Newest().MetadataVersionAt(n); ok && feature == image.MetadataVersionFeature {
		return fmt.Sprintf("%d (%s)", n, v.Name)
	}
	return strconv.Itoa(int(n))
}

// rule returns an access control entry in words, "User:alice ALLOW READ on TOPIC orders (PREFIXED) from *", or its ID if there is no such one.
func (o *observer) rule(id metadata.UUID) string {
	a := o.image().ACLs[id]
	if a == nil {
		return id.String()
	}
	return fmt.Sprintf("%s %s %s on %s %s (%s) from %s", a.Principal, a.Permission, a.Operation, a.ResourceType, a.ResourceName, a.PatternType, a.Host)
}

func (o *observer) migration() {
	old := o.image().Migration
	o.apply()
	now := o.image().Migration
	if now == nil || old != nil && *old == *now {
		return
	}
	if old == nil {
		o.emit(Migration, nil, "ZooKeeper migration state was set to %s", image.Name(image.MigrationStates, *now))
		return
	}
	o.emit(Migration, nil, "ZooKeeper migration state changed from %s to %s",
		image.Name(image.MigrationStates, *old), image.Name(image.MigrationStates, *now))
}

func (o *observer) registerBroker(r *metadata.RegisterBrokerRecord) {
	old := o.image().Brokers[r.BrokerId]
	o.apply()
	b := o.image().Brokers[r.BrokerId]
	o.fenced(b.ID, b.Fenced)
	how := "registered"
	switch {
	case old != nil && old.Incarnation != b.Incarnation:
		how = "re-registered after a restart"
	case old != nil:
		how = "renewed its registration"
	}
	var notes []string
	if b.MigratingZK {
		notes = append(notes, "still in ZooKeeper mode")
	}
	if b.Rack.Valid {
		notes = append(notes, "rack "+b.Rack.String)
	}
	if b.Fenced {
		notes = append(notes, "fenced until it catches up")
	}
	text := fmt.Sprintf("broker %d %s with broker epoch %d", r.BrokerId, how, b.Epoch)
	if len(notes) > 0 {
		text += " (" + strings.Join(notes, ", ") + ")"
	}
	o.emit(BrokerRegistered, []int32{r.BrokerId}, "%s", text)
	o.attachEdit(func() Edit { return registrationEdit(r.BrokerId, old, b) })
	if old != nil {
		o.directories(old.Directories, b)
	}
}

// brokerFlags shows what a record changes about a registered broker.
func (o *observer) brokerFlags(id int32) {
	b := o.image().Brokers[id]
	if b == nil {
		o.apply()
		return
	}
	old := *b
	o.apply()
	o.fenced(id, b.Fenced)
	node := []int32{id}
	switch {
	case b.Fenced && !old.Fenced && old.InControlledShutdown:
		o.emit(BrokerFenced, node, "broker %d was fenced after completing a controlled shutdown", id)
	case b.Fenced && !old.Fenced:
		o.emit(BrokerFenced, node, "broker %d was fenced", id)
	case old.Fenced && !b.Fenced:
		o.emit(BrokerUnfenced, node, "broker %d was unfenced", id)
	}
	if b.InControlledShutdown && !old.InControlledShutdown {
		o.emit(BrokerShutdown, node, "broker %d began a controlled shutdown", id)
	}
	o.directories(old.Directories, b)
	if cordoned := text.Strings(without(b.Cordoned, old.Cordoned)); len(cordoned) > 0 {
		o.emit(DirectoryCordoned, node, "broker %d cordoned %s, which will not receive new replicas",
			id, logDirectories(cordoned))
		o.attachEdit(func() Edit { return Edit{After: new(strings.Join(cordoned, ","))} })
	}
}

// directories shows log directories that failed or came; directories that are not there any more after a change failed.
func (o *observer) directories(old []metadata.UUID, b *image.Broker) {
	if gone := text.Strings(without(old, b.Directories)); len(gone) > 0 && len(b.Directories) > 0 {
		o.emit(DirectoryFailed, []int32{b.ID}, "broker %d lost %s (%s left)",
			b.ID, logDirectories(gone), text.Count(len(b.Directories), "directory"))
	}
	if come := text.Strings(without(b.Directories, old)); len(come) > 0 && len(old) > 0 {
		o.emit(DirectoryAdded, []int32{b.ID}, "broker %d added %s", b.ID, logDirectories(come))
	}
}

func logDirectories(ids []string) string {
	if len(ids) == 1 {
		return "log directory " + ids[0]
	}
	return "log directories " + text.And(ids)
}

func (o *observer) registerController(r *metadata.RegisterControllerRecord) {
	how := "registered"
	if old := o.image().Controllers[r.ControllerId]; old != nil && old.Incarnation != r.IncarnationId {
		how = "re-registered after a restart"
	}
	ready := ""
	if r.ZkMigrationReady {
		ready = " (ready for ZooKeeper migration)"
	}
	o.emit(ControllerRegistered, []int32{r.ControllerId}, "controller %d %s%s", r.ControllerId, how, ready)
}

func (o *observer) voters(old map[int32]*image.Voter) {
	now := o.image().Voters
	for _, id := range sorted(now) {
		v, was := now[id], old[id]
		switch {
		case was == nil:
			o.emit(VoterAdded, []int32{id}, "voter %d was added with directory ID %s; the voters are now %s",
				id, v.Directory, text.IDList(sorted(now)))
		case was.Directory != v.Directory:
			o.emit(VoterUpdated, []int32{id}, "the directory ID of voter %d changed from %s to %s",
				id, was.Directory, v.Directory)
		case !slices.Equal(was.Endpoints, v.Endpoints) || was.Versions != v.Versions:
			o.emit(VoterUpdated, []int32{id}, "voter %d was updated (endpoints: %s; supported kraft.version: %s)", id,
				strings.Join(text.Strings(v.Endpoints), ", "), v.Versions)
		}
	}
	for _, id := range sorted(old) {
		if now[id] == nil {
			o.emit(VoterRemoved, []int32{id}, "voter %d was removed; the voters are now %s", id, text.IDList(sorted(now)))
		}
	}
}
