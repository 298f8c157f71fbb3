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
	resource := image.Resource{Type: r.ResourceType, Name: r.ResourceName}
	old, had := o.image().Configs[resource][r.Name]
	o.apply()
	if !o.wants(ConfigChanged) {
		return
	}
	hidden := !o.opts.ShowSecrets && release.Sensitive(r.Name)
	was, is := configured(old, had, hidden), configured(r.Value.String, r.Value.Valid, hidden)
	if !had && !r.Value.Valid {
		is = "default (it was not set)"
	}
	name := strings.Clone(r.ResourceName)
	var nodes []int32
	var topics []string
	switch id, err := strconv.ParseInt(name, 10, 32); {
	case name == "":
		name = "(default)"
	case r.ResourceType == image.TopicConfig:
		topics = []string{name}
	case err == nil:
		nodes = []int32{int32(id)}
	}
	o.emit(ConfigChanged, nodes, topics, "%s %s: %s %s → %s", image.NameOr(image.ConfigTypes, r.ResourceType), name, r.Name, was, is)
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
	o.apply()
	if !r.Remove {
		is = number(r.Value)
	}
	o.emit(QuotaChanged, nil, nil, "quota of %s: %s %s → %s", name, r.Key, was, is)
}

func number(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

func (o *observer) feature(r *metadata.FeatureLevelRecord) {
	old, had := o.image().Features[r.Name]
	o.apply()
	switch {
	case !had:
		o.emit(FeatureChanged, nil, nil, "%s is set to %s", r.Name, level(r.Name, r.FeatureLevel))
	case old > r.FeatureLevel:
		o.emit(FeatureChanged, nil, nil, "%s is downgraded %s → %s", r.Name, level(r.Name, old), level(r.Name, r.FeatureLevel))
	case old < r.FeatureLevel:
		o.emit(FeatureChanged, nil, nil, "%s is upgraded %s → %s", r.Name, level(r.Name, old), level(r.Name, r.FeatureLevel))
	}
}

// level returns a feature level as people know it: "21 (3.9-IV0)" for a metadata.version.
func level(feature string, n int16) string {
	if v, ok := release.Newest().MetadataVersionAt(n); ok && feature == image.MetadataVersionFeature {
		return fmt.Sprintf("%d (%s)", n, v.Name)
	}
	return strconv.Itoa(int(n))
}

func (o *observer) acl(r *metadata.AccessControlEntryRecord) {
	o.apply()
	if a := o.image().ACLs[r.Id]; a != nil {
		o.emit(ACLAdded, nil, nil, "ACL added: %s", rule(a))
	}
}

func (o *observer) removeACL(r *metadata.RemoveAccessControlEntryRecord) {
	what := r.Id.String()
	if a := o.image().ACLs[r.Id]; a != nil {
		what = rule(a)
	}
	o.apply()
	o.emit(ACLRemoved, nil, nil, "ACL removed: %s", what)
}

// rule returns an access control entry in words: "User:alice ALLOW READ on TOPIC orders (PREFIXED) from *".
func rule(a *image.ACL) string {
	return fmt.Sprintf("%s %s %s on %s %s (%s) from %s", a.Principal, a.Permission, a.Operation, a.ResourceType, a.ResourceName, a.PatternType, a.Host)
}

func (o *observer) user(name string, mechanism int8) {
	key := image.User{Name: name, Mechanism: mechanism}
	old := o.image().Users[key]
	o.apply()
	now := o.image().Users[key]
	what := "changed"
	switch {
	case now == nil:
		what = "removed"
	case old == nil:
		what = "set"
	}
	o.emit(UserChanged, nil, nil, "user %s: %s credential is %s", name, image.NameOr(image.Mechanisms, mechanism), what)
}

func (o *observer) token(r *metadata.DelegationTokenRecord) {
	old := o.image().Tokens[r.TokenId]
	o.apply()
	now := o.image().Tokens[r.TokenId]
	if now == nil {
		return
	}
	verb := "is issued"
	if old != nil {
		verb = "is renewed"
	}
	o.emit(TokenChanged, nil, nil, "delegation token %s of %s %s until %s", now.ID, now.Owner, verb, now.Expires)
}

func (o *observer) migration() {
	old := o.image().Migration
	o.apply()
	now := o.image().Migration
	if now == nil || old != nil && *old == *now {
		return
	}
	was := "none"
	if old != nil {
		was = image.Name(image.MigrationStates, *old)
	}
	o.emit(Migration, nil, nil, "migration from ZooKeeper: %s → %s", was, image.Name(image.MigrationStates, *now))
}

func (o *observer) registerBroker(r *metadata.RegisterBrokerRecord) {
	old := o.image().Brokers[r.BrokerId]
	o.apply()
	b := o.image().Brokers[r.BrokerId]
	if b == nil {
		return
	}
	o.fenced(b.ID, b.Fenced)
	how := "registers"
	switch {
	case old != nil && old.Incarnation != b.Incarnation:
		how = "registers again after a restart"
	case old != nil:
		how = "renews its registration"
	}
	var notes []string
	if b.MigratingZK {
		notes = append(notes, "still on ZooKeeper")
	}
	if b.Rack.Valid {
		notes = append(notes, "rack "+b.Rack.String)
	}
	if b.Fenced {
		notes = append(notes, "fenced until it has caught up")
	}
	text := fmt.Sprintf("broker %d %s with epoch %d", r.BrokerId, how, b.Epoch)
	if len(notes) > 0 {
		text += " (" + strings.Join(notes, ", ") + ")"
	}
	o.emit(BrokerRegistered, []int32{r.BrokerId}, nil, "%s", text)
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
		o.emit(BrokerFenced, node, nil, "broker %d is fenced: its controlled shutdown is done", id)
	case b.Fenced && !old.Fenced:
		o.emit(BrokerFenced, node, nil, "broker %d is fenced: it no longer leads or is in sync", id)
	case old.Fenced && !b.Fenced:
		o.emit(BrokerUnfenced, node, nil, "broker %d is unfenced", id)
	}
	if b.InControlledShutdown && !old.InControlledShutdown {
		o.emit(BrokerShutdown, node, nil, "broker %d begins a controlled shutdown", id)
	}
	o.directories(old.Directories, b)
	if cordoned := text.Strings(without(b.Cordoned, old.Cordoned)); len(cordoned) > 0 {
		o.emit(DirectoryCordoned, node, nil, "broker %d cordons log directories: %s get no new replicas", id, strings.Join(cordoned, ", "))
	}
}

// directories shows log directories that failed or came; directories that are not there any more after a change failed.
func (o *observer) directories(old []metadata.UUID, b *image.Broker) {
	if gone := text.Strings(without(old, b.Directories)); len(gone) > 0 && len(b.Directories) > 0 {
		o.emit(DirectoryFailed, []int32{b.ID}, nil, "broker %d loses log directory %s; %s left", b.ID, strings.Join(gone, ", "), text.Count(len(b.Directories), "directory"))
	}
	if come := text.Strings(without(b.Directories, old)); len(come) > 0 && len(old) > 0 {
		o.emit(DirectoryAdded, []int32{b.ID}, nil, "broker %d has the log directory %s", b.ID, strings.Join(come, ", "))
	}
}

func (o *observer) registerController(r *metadata.RegisterControllerRecord) {
	old := o.image().Controllers[r.ControllerId]
	o.apply()
	how := "registers"
	if old != nil && old.Incarnation != r.IncarnationId {
		how = "registers again after a restart"
	}
	ready := ""
	if r.ZkMigrationReady {
		ready = ", ready for the migration from ZooKeeper"
	}
	o.emit(ControllerRegistered, []int32{r.ControllerId}, nil, "controller %d %s%s", r.ControllerId, how, ready)
}

func (o *observer) voters(old map[int32]*image.Voter) {
	now := o.image().Voters
	for _, id := range sorted(now) {
		v, was := now[id], old[id]
		switch {
		case was == nil:
			o.emit(VoterAdded, []int32{id}, nil, "voter %d is added (directory %s); voters are %s", id, v.Directory, numbers(sorted(now)))
		case was.Directory != v.Directory:
			o.emit(VoterUpdated, []int32{id}, nil, "voter %d has another directory: %s → %s", id, was.Directory, v.Directory)
		case !slices.Equal(was.Endpoints, v.Endpoints) || was.MinVersion != v.MinVersion || was.MaxVersion != v.MaxVersion:
			o.emit(VoterUpdated, []int32{id}, nil, "voter %d is updated: %s, kraft.version %s", id,
				strings.Join(text.Strings(v.Endpoints), ", "), image.Range{Min: v.MinVersion, Max: v.MaxVersion})
		}
	}
	for _, id := range sorted(old) {
		if now[id] == nil {
			o.emit(VoterRemoved, []int32{id}, nil, "voter %d is removed; voters are %s", id, numbers(sorted(now)))
		}
	}
}
