package inspect

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

func topicRows(img *image.Image, f *viewFlags, add func(...any)) {
	var p image.Partition // once, and not for each
	for _, t := range TopicsNamed(img, f.topic) {
		var counts partitionCounts
		least, most, wanted := math.MaxInt, 0, false
		for p = range t.Partitions() {
			counts.count(&p)
			least, most = min(least, len(p.Replicas)), max(most, len(p.Replicas))
			wanted = wanted || f.wants(&p)
		}
		if f.narrow() && !wanted {
			continue
		}
		replication := strconv.Itoa(most)
		if least < most {
			replication = fmt.Sprintf("%d-%d", least, most)
		}
		configs := len(img.Configs[image.Resource{Type: image.TopicConfig, Name: t.Name}])
		add(t.Name, t.ID.String(), counts.All, replication, counts.Offline, counts.UnderReplicated, counts.Reassigning, configs)
	}
}

func partitionRows(img *image.Image, f *viewFlags, add func(...any)) {
	var p image.Partition // once, as the row, and not for each
	row := make([]any, 10)
	for _, t := range TopicsNamed(img, f.topic) {
		row[0] = t.Name
		for p = range t.Partitions() {
			if f.wants(&p) {
				copy(row[1:], []any{p.ID, cell(p.Leader, !p.Offline()), p.LeaderEpoch, &p.Replicas, &p.ISR, &p.ELR, &p.Adding, &p.Removing, partitionState(&p)})
				add(row...)
			}
		}
	}
}

// cell returns a value, or an empty cell where there is none.
func cell[T any](value T, there bool) any {
	if !there {
		return nil
	}
	return value
}

func partitionState(p *image.Partition) any {
	var state []string
	for i := range troubles {
		if troubles[i].in(p) {
			state = append(state, troubles[i].name)
		}
	}
	if state == nil {
		return "ok" // which takes no memory
	}
	return strings.Join(state, ",")
}

func reassignmentRows(img *image.Image, f *viewFlags, add func(...any)) {
	for _, t := range TopicsNamed(img, f.topic) {
		for p := range t.Partitions() {
			if p.Reassigning() {
				add(t.Name, p.ID, without(p.Replicas, p.Adding), without(p.Replicas, p.Removing), p.Adding, p.Removing, p.ISR, without(p.Adding, p.ISR))
			}
		}
	}
}

func without(list, other []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(list), func(n int32) bool { return slices.Contains(other, n) })
}

func brokerRows(img *image.Image, _ *viewFlags, add func(...any)) {
	leads, replicas := map[int32]int{}, map[int32]int{}
	for id := range img.Topics.IDs() {
		for p := range img.Topics.ByID(id).Partitions() {
			leads[p.Leader]++
			for _, r := range p.Replicas {
				replicas[r]++
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(img.Brokers)) {
		b := img.Brokers[id]
		add(b.ID, b.Epoch, b.State(), cell(b.Rack.String, b.Rack.Valid), text.Strings(b.Endpoints), len(b.Directories), leads[id], replicas[id],
			b.Features[image.MetadataVersionFeature].String(), b.Incarnation.String())
	}
}

func controllerRows(img *image.Image, _ *viewFlags, add func(...any)) {
	for _, id := range slices.Sorted(maps.Keys(img.Controllers)) {
		c := img.Controllers[id]
		role := "standby"
		if id == img.Leader.ID {
			role = "active"
		}
		add(c.ID, role, text.Strings(c.Endpoints), c.Features[image.MetadataVersionFeature].String(), c.MigrationReady, c.Incarnation.String())
	}
}

func voterRows(img *image.Image, _ *viewFlags, add func(...any)) {
	for _, id := range slices.Sorted(maps.Keys(img.Voters)) {
		v := img.Voters[id]
		directory := cell(v.Directory.String(), v.Directory != clusterid.Zero) // static voters have none
		add(v.ID, directory, text.Strings(v.Endpoints), v.Versions.String(), id == img.Leader.ID)
	}
}

func configRows(img *image.Image, f *viewFlags, add func(...any)) {
	configs := img.Root().Child("configs")
	for _, kind := range configs.Sorted() {
		resources := configs.Child(kind)
		for _, name := range resources.Sorted() {
			if match, err := path.Match(f.topic, name); f.topic != "" && (kind != "topic" || err != nil || !match) {
				continue
			}
			keys := resources.Child(name)
			for _, key := range keys.Sorted() {
				add(kind, name, key, keys.Child(key).Fields()[0].Text(f.secrets))
			}
		}
	}
}

func quotaRows(img *image.Image, _ *viewFlags, add func(...any)) {
	for _, key := range slices.Sorted(maps.Keys(img.Quotas)) {
		q := img.Quotas[key]
		cells := map[string]any{}
		for _, e := range q.Entity {
			cells[e.Type] = "<default>"
			if !e.Default {
				cells[e.Type] = *e.Name
			}
		}
		for _, name := range slices.Sorted(maps.Keys(q.Values)) {
			add(cells["user"], cells["client-id"], cells["ip"], name, q.Values[name])
		}
	}
}

func userRows(img *image.Image, f *viewFlags, add func(...any)) {
	users := slices.SortedFunc(maps.Keys(img.Users), func(a, b image.User) int {
		return strings.Compare(a.Name+"\x00"+image.Mechanisms[a.Mechanism], b.Name+"\x00"+image.Mechanisms[b.Mechanism])
	})
	for _, u := range users {
		c := img.Users[u]
		secret := func(key []byte) string { return image.Field{Value: key, Secret: true}.Text(f.secrets) }
		add(u.Name, image.Mechanisms[u.Mechanism], c.Iterations, secret(c.Salt), secret(c.StoredKey), secret(c.ServerKey))
	}
}

func aclRows(img *image.Image, _ *viewFlags, add func(...any)) {
	order := func(a, b *image.ACL) int {
		return cmp.Or(
			cmp.Compare(a.Principal, b.Principal), image.ByPlace(image.ResourceTypes, a.ResourceType, b.ResourceType), cmp.Compare(a.ResourceName, b.ResourceName),
			image.ByPlace(image.Operations, a.Operation, b.Operation), cmp.Compare(a.ID.String(), b.ID.String()),
		)
	}
	for _, a := range slices.SortedFunc(maps.Values(img.ACLs), order) {
		add(a.Principal, a.Permission, a.Operation, a.ResourceType, a.ResourceName, a.PatternType, a.Host, a.ID.String())
	}
}

func featureRows(img *image.Image, _ *viewFlags, add func(...any)) {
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
			level = img.KRaftVersion
		}
		add(name, level, cell(metadataVersionName(img), name == image.MetadataVersionFeature), common(brokers, name), common(controllers, name))
	}
}

// common returns the range of levels of a feature that all nodes support; null when some do not know it.
func common(nodes []map[string]image.Range, name string) any {
	all := image.Range{Max: math.MaxInt16}
	for _, features := range nodes {
		r, ok := features[name]
		if !ok {
			return nil
		}
		all = image.Range{Min: max(all.Min, r.Min), Max: min(all.Max, r.Max)}
	}
	return cell(all.String(), len(nodes) > 0)
}

func tokenRows(img *image.Image, _ *viewFlags, add func(...any)) {
	for _, id := range slices.Sorted(maps.Keys(img.Tokens)) {
		t := img.Tokens[id]
		add(t.ID, t.Owner, t.Requester, t.Renewers, t.Issued.String(), t.Expires.String(), t.Max.String())
	}
}
