package views

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// This file has the row functions of the views of nodes, configurations and security. Each
// function passes the cells of a row to add in the order of the view's columns in
// table.go. A nil cell is empty.

// cellIf returns value if isPresent is true, and an empty cell otherwise.
func cellIf[T any](value T, isPresent bool) any {
	if !isPresent {
		return nil
	}
	return value
}

// brokerRows adds a row for each registered broker.
func brokerRows(img *image.Image, f *Filter, add func(...any)) {
	leaderCounts := map[int32]int{}
	replicaCounts := map[int32]int{}
	for id := range img.Topics.IDs() {
		for p := range img.Topics.ByID(id).Partitions() {
			leaderCounts[p.Leader]++
			for _, broker := range p.Replicas {
				replicaCounts[broker]++
			}
		}
	}

	for _, id := range sliceutil.SortedKeys(img.Brokers) {
		if f.Broker >= 0 && id != f.Broker {
			continue
		}
		b := img.Brokers[id]
		add(b.ID, b.Epoch, b.State(), cellIf(b.Rack.String, b.Rack.Valid), text.Strings(b.Endpoints),
			len(b.Directories), leaderCounts[id], replicaCounts[id],
			b.Features[image.MetadataVersionFeature].String(), b.Incarnation.String())
	}
}

// controllerRows adds a row for each registered controller.
func controllerRows(img *image.Image, _ *Filter, add func(...any)) {
	for _, id := range sliceutil.SortedKeys(img.Controllers) {
		c := img.Controllers[id]
		versions := c.Features[image.MetadataVersionFeature].String()
		state := controllerState(img, id)
		add(c.ID, state, text.Strings(c.Endpoints), versions, c.MigrationReady, c.Incarnation.String())
	}
}

// controllerState returns the part that a registered controller has in the quorum. The registration
// outlasts the removal of a voter, and precedes its addition.
func controllerState(img *image.Image, id int32) string {
	areVotersKnown := len(img.Voters) > 0
	switch {
	case id == img.Leader.ID: // a leader that removes itself leads until the removal is committed
		return "active"
	case areVotersKnown && img.Voters[id] == nil:
		return "not-a-voter"
	case img.Leader.ID < 0: // see [image.Image.LeaderAtOffset]
		return "unknown"
	default:
		return "standby"
	}
}

// voterRows adds a row for each voter of the controller quorum.
func voterRows(img *image.Image, _ *Filter, add func(...any)) {
	for _, id := range sliceutil.SortedKeys(img.Voters) {
		v := img.Voters[id]
		directory := cellIf(v.Directory.String(), v.Directory != clusterid.Zero) // static voters have none
		isLeader := cellIf(id == img.Leader.ID, img.Leader.ID >= 0)
		add(v.ID, directory, text.Strings(v.Endpoints), v.Versions.String(), isLeader)
	}
}

// configRows adds a row for each key of each dynamic configuration.
func configRows(img *image.Image, f *Filter, add func(...any)) {
	topic := selector.NewTopic(f.Topic)
	broker := selector.NewBroker(f.Broker)
	selected := maps.Clone(img.Configs)
	for resource := range selected {
		hasTopic := f.Topic == "" || topic.MatchesConfig(resource)
		hasBroker := f.Broker < 0 || broker.MatchesConfig(resource)
		if !hasTopic || !hasBroker {
			delete(selected, resource)
		}
	}

	// The tree names and sorts the resources, and masks secrets.
	configs := tree.Root(&image.Image{Configs: selected}).Child("configs")
	for _, kind := range configs.Sorted() {
		resources := configs.Child(kind)
		for _, name := range resources.Sorted() {
			keys := resources.Child(name)
			for _, key := range keys.Sorted() {
				value := keys.Child(key).Fields()[0] // the node of a key has exactly one field
				add(kind, name, key, value.Text(f.RevealsSecrets))
			}
		}
	}
}

// quotaRows adds a row for each quota of each entity, such as a user or a client ID.
func quotaRows(img *image.Image, f *Filter, add func(...any)) {
	for _, key := range sliceutil.SortedKeys(img.Quotas) {
		q := img.Quotas[key]
		if f.User != "" && !selector.QuotaCoversUser(q.Entity, f.User) {
			continue
		}

		cells := map[string]any{} // the name for each type of entity
		for _, e := range q.Entity {
			if e.Default {
				cells[e.Type] = tree.DefaultName
			} else {
				cells[e.Type] = *e.Name
			}
		}
		for _, name := range sliceutil.SortedKeys(q.Values) {
			add(cells["user"], cells["client-id"], cells["ip"], name, q.Values[name])
		}
	}
}

// userRows adds a row for each SCRAM credential, sorted by user name and mechanism.
func userRows(img *image.Image, f *Filter, add func(...any)) {
	users := slices.SortedFunc(maps.Keys(img.Users), func(a, b image.User) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name),
			cmp.Compare(image.Mechanisms[a.Mechanism], image.Mechanisms[b.Mechanism]))
	})

	secret := func(key []byte) string { return tree.Field{Value: key, Secret: true}.Text(f.RevealsSecrets) }
	for _, user := range users {
		if f.User != "" && !selector.MatchUser(f.User, user.Name) {
			continue
		}
		credential := img.Users[user]
		add(user.Name, image.Mechanisms[user.Mechanism], credential.Iterations,
			secret(credential.Salt), secret(credential.StoredKey), secret(credential.ServerKey))
	}
}

// aclRows adds a row for each ACL.
func aclRows(img *image.Image, f *Filter, add func(...any)) {
	for _, acl := range slices.SortedFunc(maps.Values(img.ACLs), compareACLs) {
		if f.Topic != "" && !selector.CoversTopic(acl, f.Topic) {
			continue
		}
		if f.User != "" && !selector.CoversUser(acl.Principal, f.User) {
			continue
		}
		add(acl.Principal, acl.Permission, acl.Operation,
			acl.ResourceType, acl.ResourceName, acl.PatternType, acl.Host, acl.ID.String())
	}
}

// compareACLs orders ACLs by principal, resource and operation.
func compareACLs(a, b *image.ACL) int {
	return cmp.Or(
		cmp.Compare(a.Principal, b.Principal),
		tree.CompareEnumNames(image.ResourceTypes, a.ResourceType, b.ResourceType),
		cmp.Compare(a.ResourceName, b.ResourceName),
		tree.CompareEnumNames(image.Operations, a.Operation, b.Operation),
		cmp.Compare(a.ID.String(), b.ID.String()),
	)
}

// featureRows adds a row for each feature that is finalized or that some node supports.
func featureRows(img *image.Image, _ *Filter, add func(...any)) {
	var brokers, controllers []map[string]image.Range
	for _, b := range img.Brokers {
		brokers = append(brokers, b.Features)
	}
	for _, c := range img.Controllers {
		controllers = append(controllers, c.Features)
	}

	names := slices.Collect(maps.Keys(img.Features))
	for _, features := range slices.Concat(brokers, controllers) {
		names = slices.AppendSeq(names, maps.Keys(features))
	}
	slices.Sort(names)

	for _, name := range slices.Compact(names) {
		level := img.Features[name]
		if name == "kraft.version" {
			level = img.KRaftVersion // stored in a control record, unlike the other features
		}
		versionName := cellIf(img.MetadataVersionName(), name == image.MetadataVersionFeature)
		add(name, level, versionName, commonLevels(brokers, name), commonLevels(controllers, name))
	}
}

// commonLevels returns a cell with the levels of a feature that all nodes support. nodes has
// the supported features of each node. The cell is empty if there are no nodes, or if a node
// does not support the feature.
func commonLevels(nodes []map[string]image.Range, name string) any {
	if len(nodes) == 0 {
		return nil
	}

	common := image.Range{Max: math.MaxInt16}
	for _, features := range nodes {
		r, ok := features[name]
		if !ok {
			return nil
		}
		common = image.Range{Min: max(common.Min, r.Min), Max: min(common.Max, r.Max)}
	}
	return common.String()
}

// tokenRows adds a row for each delegation token.
func tokenRows(img *image.Image, f *Filter, add func(...any)) {
	for _, id := range sliceutil.SortedKeys(img.Tokens) {
		t := img.Tokens[id]
		if f.User != "" && !selector.TokenConcernsUser(t, f.User) {
			continue
		}
		add(t.ID, t.Owner, t.Requester, t.Renewers, t.Issued.String(), t.Expires.String(), t.Max.String())
	}
}
