package image

import (
	"maps"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Root returns the image as a tree. The package documentation lists the paths.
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
		"configs":     img.configsNode(),
		"quotas":      DirOf(img.Quotas, ByName, (*Quota).node),
		"producerIds": Leaf(img.producerFields),
		"acls":        DirOf(img.ACLs, clusterid.Parse, leafOf((*ACL).fields)),
		"users":       img.usersNode(),
		"tokens":      DirOf(img.Tokens, ByName, leafOf((*Token).fields)),
	}.Dir()
}

// leafOf turns a function that lists the fields of a value into a node function for [DirOf].
func leafOf[V any](fields func(V) []Field) func(V) *Node {
	return func(v V) *Node { return Leaf(func() []Field { return fields(v) }) }
}

// node returns a directory with the limits of q by quota key.
func (q *Quota) node() *Node {
	return DirOf(q.Values, ByName, func(limit float64) *Node { return Scalar(limit) })
}

// Tree returns a directory of the topics by name and by ID. The fields function supplies
// the value of each partition.
func (t *Topics) Tree(fields func(*Partition) []Field) *Node {
	node := func(topic *Topic) *Node { return topic.nodeWith(fields) }
	return Nodes{
		"byName": DirOf(t.byName, ByName, node),
		"byId":   DirOf(t.byID, clusterid.Parse, node),
	}.Dir()
}

// node returns the topic's directory with the default fields, or nil for a nil topic.
func (t *Topic) node() *Node {
	if t == nil {
		return nil
	}
	return t.nodeWith((*Partition).fields)
}

// nodeWith returns a directory with the name, the ID and the partitions of the topic. The
// fields function supplies the value of each partition.
func (t *Topic) nodeWith(fields func(*Partition) []Field) *Node {
	list := func() []string {
		names := make([]string, 0, t.Len()+2)
		names = append(names, "name", "id")
		for _, id := range t.IDs() {
			names = append(names, strconv.Itoa(int(id)))
		}
		return names
	}

	child := func(name string) *Node {
		switch name {
		case "id":
			return Scalar(t.ID.String())
		case "name":
			return Scalar(t.Name)
		}

		id, err := ByNumber(name)
		if err != nil {
			return nil
		}
		p, ok := t.Partition(id)
		if !ok {
			return nil
		}
		return Leaf(func() []Field { return fields(&p) })
	}

	dir := Dir(list, child)
	dir.topic = t
	return dir
}

// distinctNames returns a list function for [Dir] that names the keys of m and removes
// duplicates.
func distinctNames[K comparable, V any](m map[K]V, name func(K) string) func() []string {
	return func() []string {
		names := map[string]bool{}
		for key := range m {
			names[name(key)] = true
		}
		return slices.Collect(maps.Keys(names))
	}
}

// configsNode returns /configs, which has a directory for each resource type in use.
func (img *Image) configsNode() *Node {
	list := distinctNames(img.Configs, func(r Resource) string { return NameOrNumber(ConfigTypes, r.Type) })

	child := func(name string) *Node {
		for r := range img.Configs {
			if NameOrNumber(ConfigTypes, r.Type) == name {
				return img.resourcesNode(r.Type)
			}
		}
		return nil
	}
	return Dir(list, child)
}

// resourcesNode returns the directory of the configured resources of one type.
func (img *Image) resourcesNode(resourceType int8) *Node {
	list := func() []string {
		var names []string
		for r := range img.Configs {
			if r.Type == resourceType {
				names = append(names, resourceNameInPath(r.Name))
			}
		}
		return names
	}

	child := func(name string) *Node {
		resource := Resource{Type: resourceType}
		if name != defaultName {
			resource.Name = name
		}
		settings, ok := img.Configs[resource]
		if !ok {
			return nil
		}

		leaves := Nodes{}
		for key, value := range settings {
			leaves[key] = Leaf(func() []Field {
				return []Field{{Value: value, Secret: release.SensitiveValue(key, value)}}
			})
		}
		return leaves.Dir()
	}
	return Dir(list, child)
}

// usersNode returns /users, which has the SCRAM credentials by user and mechanism.
func (img *Image) usersNode() *Node {
	list := distinctNames(img.Users, func(u User) string { return u.Name })

	child := func(name string) *Node {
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
	}
	return Dir(list, child)
}
