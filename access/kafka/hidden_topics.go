// This file detects the topics that a Metadata response omits because the client may not
// describe them.

package kafka

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// probeTopic is a name that no topic or ACL is expected to have.
const probeTopic = "kraftctl-permission-probe"

// TopicAccess is what a test of the client's Describe permission on topics has shown.
type TopicAccess int

// The results of [Cluster.TopicAccess].
const (
	AccessUnknown    TopicAccess = iota // no name was refused, but others may be
	AccessRestricted                    // a name was refused
	AccessComplete                      // the client may describe every topic
)

// TopicAccess tests whether the client may describe every topic. isVisible must report the topics
// in the result of [Cluster.Metadata].
//
// Kafka refuses to describe a forbidden name even if no such topic exists. The decision depends
// only on the ACLs that match the name, so it is enough to try one name for each pattern and one
// that matches none. That also covers Deny ACLs and allow.everyone.if.no.acl.found.
func (c *Cluster) TopicAccess(
	ctx context.Context, server string, isVisible func(topic string) bool,
) (TopicAccess, error) {
	versions, err := c.Versions(ctx, server)
	if err != nil {
		return AccessUnknown, err
	}
	if !listsRequest(versions, kmsg.DescribeACLs) {
		// One name is weak evidence, so it is accepted only if StoredTopics cannot work either.
		return c.tryTopics(ctx, server, []string{probeTopic}, !listsRequest(versions, kmsg.DescribeLogDirs))
	}

	req := kmsg.NewPtrDescribeACLsRequest()
	req.ResourceType = kmsg.ACLResourceTypeTopic
	req.ResourcePatternType = kmsg.ACLResourcePatternTypeAny
	req.Operation = kmsg.ACLOperationAny
	req.PermissionType = kmsg.ACLPermissionTypeAny
	resp, err := req.RequestWith(ctx, c.At(server))
	switch {
	case err != nil:
		return AccessUnknown, err
	case resp.ErrorCode == kerr.SecurityDisabled.Code:
		return AccessComplete, nil // there is no authorizer
	case resp.ErrorCode != 0 || len(resp.Resources) == 0:
		return c.tryTopics(ctx, server, []string{probeTopic}, false) // a custom authorizer may have other rules
	}

	names, isExhaustive := probeNames(resp.Resources, isVisible)
	return c.tryTopics(ctx, server, names, isExhaustive)
}

// probeNames returns a topic name that matches no pattern, followed by a name for each pattern.
func probeNames(
	patterns []kmsg.DescribeACLsResponseResource, isVisible func(topic string) bool,
) (names []string, isExhaustive bool) {
	prefixes := map[string]bool{"": true}
	var literals []string
	for _, pattern := range patterns {
		switch name := pattern.ResourceName; {
		case pattern.ResourcePatternType == kmsg.ACLResourcePatternTypePrefixed:
			prefixes[name] = true
		case name != "*" && !isVisible(name):
			literals = append(literals, name)
		}
	}

	// A name must not match a longer prefix by accident: a permission on the prefix "k" would look
	// like a permission on all topics.
	suffixes := []string{probeTopic, "-" + probeTopic, "." + probeTopic}
	isExhaustive = true
	for _, prefix := range sliceutil.SortedKeys(prefixes) {
		suffix, found := sliceutil.Find(suffixes, func(suffix string) bool {
			for i := range len(suffix) {
				if prefixes[prefix+suffix[:i+1]] {
					return false
				}
			}
			return true
		})
		names = append(names, prefix+cmp.Or(suffix, probeTopic))
		isExhaustive = isExhaustive && found
	}
	return append(names, literals...), isExhaustive
}

// RefusesAnyTopic reports whether a broker has denied the Describe permission for one of some topics.
func (c *Cluster) RefusesAnyTopic(ctx context.Context, server string, topics []string) bool {
	if len(topics) == 0 {
		return false
	}
	access, _ := c.tryTopics(ctx, server, topics, false) // a failed request is no denial
	return access == AccessRestricted
}

// tryTopics tests the Describe permission on topics. isExhaustive tells whether they stand for all names.
func (c *Cluster) tryTopics(
	ctx context.Context, server string, topics []string, isExhaustive bool,
) (TopicAccess, error) {
	isRefused := func(topic kmsg.MetadataResponseTopic) bool {
		return topic.ErrorCode == kerr.TopicAuthorizationFailed.Code
	}

	// Kafka logs each refusal, so the first name, which is the most likely to fail, goes alone.
	for _, batch := range slices.AppendSeq([][]string{topics[:1]}, slices.Chunk(topics[1:], topicsPerRequest)) {
		req := kmsg.NewPtrMetadataRequest()
		req.AllowAutoTopicCreation = false
		for _, name := range batch {
			req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &name})
		}
		resp, err := req.RequestWith(ctx, c.At(server))
		if err != nil {
			return AccessUnknown, err
		}
		if slices.ContainsFunc(resp.Topics, isRefused) {
			return AccessRestricted, nil
		}
	}
	if !isExhaustive {
		return AccessUnknown, nil
	}
	return AccessComplete, nil
}

// StoredTopics returns the topics of which the broker at server has a replica, regardless of the
// client's permissions on them. It requires the Describe permission on the cluster.
func (c *Cluster) StoredTopics(ctx context.Context, server string) ([]string, error) {
	dirs, err := c.describeLogDirs(ctx, server, kmsg.NewPtrDescribeLogDirsRequest())
	if err != nil {
		return nil, err
	}

	var topics []string
	for _, dir := range dirs {
		if dir.ErrorCode != 0 {
			return nil, unlistedDirError(server, dir.Dir)
		}
		for _, topic := range dir.Topics {
			topics = append(topics, topic.Topic)
		}
	}
	return topics, nil
}
