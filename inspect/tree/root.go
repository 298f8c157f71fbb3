package tree

import (
	"maps"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Root returns the image as a tree. The package documentation lists the paths.
func Root(img *image.Image) *Node {
	// The timeline looks up one path for each record, so only the requested child is built.
	return DirOf(rootChildren, ByName, func(child func(*image.Image) *Node) *Node { return child(img) })
}

var rootChildren = map[string]func(*image.Image) *Node{
	"provenance":  leafOf(provenanceFields),
	"quorum":      leafOf(quorumFields),
	"voters":      func(img *image.Image) *Node { return DirOf(img.Voters, ByNumber, leafOf(voterFields)) },
	"features":    func(img *image.Image) *Node { return DirOf(img.Features, ByName, levelNode) },
	"migration":   leafOf(migrationFields),
	"brokers":     func(img *image.Image) *Node { return DirOf(img.Brokers, ByNumber, leafOf(BrokerFields)) },
	"controllers": func(img *image.Image) *Node { return DirOf(img.Controllers, ByNumber, leafOf(controllerFields)) },
	"topics":      func(img *image.Image) *Node { return Topics(&img.Topics, PartitionFields) },
	"configs":     configsNode,
	"quotas":      func(img *image.Image) *Node { return DirOf(img.Quotas, ByName, quotaNode) },
	"producerIds": leafOf(producerFields),
	"acls":        aclsNode,
	"users":       usersNode,
	"tokens":      func(img *image.Image) *Node { return DirOf(img.Tokens, ByName, leafOf(tokenFields)) },
}

func levelNode(level int16) *Node { return Scalar(int64(level)) }

// leafOf turns a function that lists the fields of a value into a node function for [DirOf].
func leafOf[V any](fields func(V) []Field) func(V) *Node {
	return func(v V) *Node { return Leaf(func() []Field { return fields(v) }) }
}

// quotaNode returns a directory with the limits of q by quota key.
func quotaNode(q *image.Quota) *Node {
	return DirOf(q.Values, ByName, func(limit float64) *Node { return Scalar(limit) })
}

// Topics returns a directory of the topics by name and by ID. The fields function supplies
// the value of each partition.
func Topics(topics *image.Topics, fields func(*image.Partition) []Field) *Node {
	byName := func(name string) *Node { return topicNodeWith(topics.ByName(name), fields) }

	listIDs := func() []string {
		names := make([]string, 0, topics.Len())
		for id := range topics.IDs() {
			names = append(names, id.String())
		}
		return names
	}
	byID := func(name string) *Node {
		id, err := clusterid.Parse(name)
		if err != nil {
			return nil
		}
		return topicNodeWith(topics.ByID(id), fields)
	}

	return Nodes{
		"byName": Dir(topics.Names, byName),
		"byId":   Dir(listIDs, byID),
	}.Dir()
}

// topicNode returns the topic's directory with the default fields, or nil for a nil topic.
func topicNode(t *image.Topic) *Node { return topicNodeWith(t, PartitionFields) }

// topicNodeWith returns a directory with the name, the ID and the partitions of the topic,
// or nil for a nil topic. The fields function supplies the value of each partition.
func topicNodeWith(t *image.Topic, fields func(*image.Partition) []Field) *Node {
	if t == nil {
		return nil
	}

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
func configsNode(img *image.Image) *Node {
	list := distinctNames(img.Configs, func(r image.Resource) string { return NameOrNumber(ConfigTypes, r.Type) })

	child := func(name string) *Node {
		for r := range img.Configs {
			if NameOrNumber(ConfigTypes, r.Type) == name {
				return resourcesNode(img, r.Type)
			}
		}
		return nil
	}
	return Dir(list, child)
}

// resourcesNode returns the directory of the configured resources of one type.
func resourcesNode(img *image.Image, resourceType int8) *Node {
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
		resource := image.Resource{Type: resourceType}
		if name != DefaultName {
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

// aclsNode returns /acls, which has the ACLs by ID.
func aclsNode(img *image.Image) *Node { return DirOf(img.ACLs, clusterid.Parse, leafOf(aclFields)) }

// usersNode returns /users, which has the SCRAM credentials by user and mechanism.
func usersNode(img *image.Image) *Node {
	list := distinctNames(img.Users, func(u image.User) string { return u.Name })

	child := func(name string) *Node {
		mechanisms := map[string]*image.Credential{}
		for number, mechanism := range image.Mechanisms {
			if c, ok := img.Users[image.User{Name: name, Mechanism: number}]; ok {
				mechanisms[mechanism] = c
			}
		}
		if len(mechanisms) == 0 {
			return nil
		}
		return DirOf(mechanisms, ByName, leafOf(credentialFields))
	}
	return Dir(list, child)
}
