package tree

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// The two directories that list the topics.
const (
	topicsByName = "/topics/byName"
	topicsByID   = "/topics/byId"
)

// The directories that list the brokers, the dynamic configurations and the SCRAM credentials.
const (
	brokers = "/brokers"
	configs = "/configs"
	users   = "/users"
)

// directoryByAlias maps the first element of a short path to the directory that it stands for.
var directoryByAlias = map[string]string{
	"acl":        "/acls",
	"broker":     brokers,
	"config":     configs,
	"controller": "/controllers",
	"feature":    "/features",
	"partition":  topicsByName,
	"quota":      "/quotas",
	"token":      "/tokens",
	"topic":      topicsByName,
	"user":       users,
	"voter":      "/voters",
}

// kafkaShellPrefixes lists the paths below /image in kafka-metadata-shell that differ from ours.
var kafkaShellPrefixes = []struct{ kafka, kraftctl string }{
	{kafka: "/cluster/", kraftctl: "/"},
	{kafka: "/features/finalizedVersions", kraftctl: "/features"},
	{kafka: "/clientQuotas", kraftctl: "/quotas"},
	{kafka: "/acls/byId", kraftctl: "/acls"},
	{kafka: "/delegationToken/tokens", kraftctl: "/tokens"},
	{kafka: "/producerIds/nextProducerId", kraftctl: "/producerIds"},
}

// ExpandPath expands a path that a user typed into a path in the tree of an [image.Image].
// For example, all of the following become "/topics/byName/orders/0":
//
//	orders/0
//	topic/orders/0
//	partition/orders-0
//	/topics/orders/0
//	/image/topics/byName/orders/0  (as in kafka-metadata-shell)
func ExpandPath(input string) string {
	isAbsolute := strings.HasPrefix(input, "/")
	path := "/" + strings.Trim(input, "/")
	first, subpath, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	directory, isAlias := directoryByAlias[first]

	switch {
	case first == "image":
		return fromKafkaShellPath("/" + subpath)
	case first == "partition":
		return joinPath(directory, partitionSubpath(subpath))
	case first == "user":
		return joinPath(directory, selector.UserName(subpath))
	case isAlias:
		return joinPath(directory, subpath)
	case !isAbsolute && !isTopLevelName(first):
		// A word that does not name a top-level directory is a topic.
		return topicsByName + path
	case first == "topics" && startsWithTopicName(subpath):
		return topicsByName + "/" + subpath
	default:
		return path
	}
}

// joinPath appends subpath, which may be empty, to directory.
func joinPath(directory, subpath string) string {
	return strings.TrimSuffix(directory+"/"+subpath, "/")
}

// isTopLevelName reports whether the root of an image has a child with the given name.
func isTopLevelName(name string) bool {
	return slices.Contains(Root(image.New()).Names(), name)
}

// partitionSubpath turns "orders-0" into "orders/0". It returns any other name unchanged.
func partitionSubpath(name string) string {
	topic, partition, ok := selector.SplitTopicPartition(name)
	if !ok {
		return name
	}
	return fmt.Sprintf("%s/%d", topic, partition)
}

// startsWithTopicName reports whether a path relative to /topics starts with a topic rather
// than with one of the directories byName and byId.
func startsWithTopicName(subpath string) bool {
	first, _, _ := strings.Cut(subpath, "/")
	return subpath != "" && first != "byName" && first != "byId"
}

// fromKafkaShellPath translates a path of kafka-metadata-shell, given without the leading /image.
func fromKafkaShellPath(path string) string {
	for _, prefix := range kafkaShellPrefixes {
		if suffix, ok := strings.CutPrefix(path, prefix.kafka); ok {
			return strings.TrimSuffix(prefix.kraftctl+suffix, "/")
		}
	}
	return path
}

// Alternatives returns what else path can mean if it starts with the name of a topic that does not
// exist. The name can be a topic ID, and "/topics/byName/orders-0" can be the partition
// "/topics/byName/orders/0".
func Alternatives(path string) []string {
	subpath, isTopic := strings.CutPrefix(path, topicsByName+"/")
	if !isTopic {
		return nil
	}

	var paths []string
	if partition := partitionSubpath(subpath); partition != subpath {
		paths = append(paths, topicsByName+"/"+partition)
	}
	name, _, _ := strings.Cut(subpath, "/")
	if _, err := clusterid.Parse(name); err == nil {
		paths = append(paths, topicsByID+"/"+subpath)
	}
	return paths
}

// TopicSelector returns the topic or partition that path refers to, as an argument for
// lifetime.Lifetimes.Explain. It returns "" if path is not below a topic or its configuration.
func TopicSelector(path string) string {
	for _, directory := range []string{topicsByName, topicsByID, configs + "/topic"} {
		subpath, ok := strings.CutPrefix(path, directory+"/")
		if !ok {
			continue
		}
		topic, child, _ := strings.Cut(subpath, "/")
		if _, err := ByNumber(child); err == nil && directory == topicsByName {
			return topic + "-" + child
		}
		return topic
	}
	return ""
}

// IsAtOrBelow reports whether path is dir or a descendant of dir.
func IsAtOrBelow(path, dir string) bool {
	dir = strings.TrimSuffix(dir, "/")
	return path == dir || strings.HasPrefix(path, dir+"/")
}
