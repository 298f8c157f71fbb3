package image

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Root returns the tree of everything in the image, whose paths are stable (see the package's documentation).
func (img *Image) Root() *Node {
	return Nodes{
		"provenance":  Leaf(img.provenanceFields),
		"quorum":      Leaf(img.quorumFields),
		"voters":      DirOf(img.Voters, ByNumber, leafOf((*Voter).fields)),
		"features":    DirOf(img.Features, ByName, func(level int16) *Node { return Scalar(int64(level)) }),
		"migration":   Leaf(img.migrationFields),
		"brokers":     DirOf(img.Brokers, ByNumber, leafOf((*Broker).fields)),
		"controllers": DirOf(img.Controllers, ByNumber, leafOf((*Controller).fields)),
		"topics":      img.Topics.Tree((*Partition).fields),
		"configs":     img.configs(),
		"quotas": DirOf(img.Quotas, ByName, func(q *Quota) *Node {
			return DirOf(q.Values, ByName, func(limit float64) *Node { return Scalar(limit) })
		}),
		"producerIds": Leaf(img.producerFields),
		"acls":        DirOf(img.ACLs, clusterid.Parse, leafOf((*ACL).fields)),
		"users":       img.users(),
		"tokens":      DirOf(img.Tokens, ByName, leafOf((*Token).fields)),
	}.Dir()
}

// leafOf makes leaves whose values are made when they are asked for.
func leafOf[V any](fields func(V) []Field) func(V) *Node {
	return func(v V) *Node { return Leaf(func() []Field { return fields(v) }) }
}

// Tree returns the topics by name and by ID, with what fields shows of their partitions.
func (t *Topics) Tree(fields func(*Partition) []Field) *Node {
	node := func(topic *Topic) *Node { return topic.Node(fields) }
	return Nodes{"byName": DirOf(t.byName, ByName, node), "byId": DirOf(t.byID, clusterid.Parse, node)}.Dir()
}

func (t *Topic) node() *Node {
	if t == nil {
		return nil
	}
	return t.Node((*Partition).fields)
}

// Node returns the directory of a topic, with what fields shows of its partitions.
func (t *Topic) Node(fields func(*Partition) []Field) *Node {
	dir := Dir(func() []string {
		names := make([]string, 0, t.Len()+2)
		names = append(names, "name", "id")
		for _, id := range t.IDs() {
			names = append(names, strconv.Itoa(int(id)))
		}
		return names
	}, func(name string) *Node {
		switch name {
		case "id":
			return Scalar(t.ID.String())
		case "name":
			return Scalar(t.Name)
		}
		id, err := ByNumber(name)
		p, ok := t.Partition(id)
		if err != nil || !ok {
			return nil
		}
		return Leaf(func() []Field { return fields(&p) })
	})
	dir.topic = t
	return dir
}

// distinct lists the names of the keys of a map, each once.
func distinct[K comparable, V any](m map[K]V, name func(K) string) func() []string {
	return func() []string {
		names := map[string]bool{}
		for key := range m {
			names[name(key)] = true
		}
		return slices.Collect(maps.Keys(names))
	}
}

func (img *Image) configs() *Node {
	return Dir(distinct(img.Configs, func(r Resource) string { return NameOr(ConfigTypes, r.Type) }), func(name string) *Node {
		for r := range img.Configs {
			if NameOr(ConfigTypes, r.Type) == name {
				return img.configsOf(r.Type)
			}
		}
		return nil
	})
}

// configsOf returns the directory of the resources of a type.
func (img *Image) configsOf(resourceType int8) *Node {
	return Dir(func() []string {
		var names []string
		for r := range img.Configs {
			if r.Type == resourceType {
				names = append(names, cmp.Or(r.Name, defaultName))
			}
		}
		return names
	}, func(name string) *Node {
		if name == defaultName {
			name = ""
		}
		settings, ok := img.Configs[Resource{Type: resourceType, Name: name}]
		if !ok {
			return nil
		}
		leaves := Nodes{}
		for key, value := range settings {
			leaves[key] = Leaf(func() []Field { return []Field{{Value: value, Secret: release.Sensitive(key)}} })
		}
		return leaves.Dir()
	})
}

func (img *Image) users() *Node {
	return Dir(distinct(img.Users, func(u User) string { return u.Name }), func(name string) *Node {
		mechanisms := map[string]*Credential{}
		for number, mechanism := range Mechanisms {
			if c, ok := img.Users[User{Name: name, Mechanism: number}]; ok {
				mechanisms[mechanism] = c
			}
		}
		if len(mechanisms) == 0 {
			return nil
		}
		return DirOf(mechanisms, ByName, leafOf((*Credential).fields))
	})
}
