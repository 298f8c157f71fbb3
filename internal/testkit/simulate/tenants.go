package simulate

import (
	"fmt"
	"math"
	"strconv"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Tenants describes a cluster that many applications share. Its metadata consists mostly of
// small topics, their configurations and ACLs.
type Tenants struct {
	Topics int // each has 1 to 3 partitions and 3 configurations
	ACLs   int // each allows a principal to read or write one topic
}

// bootstrapTenants bootstraps a large cluster and creates the topics and ACLs of its
// tenants. The records are discarded, because a snapshot replaces them.
func (c *cluster) bootstrapTenants(brokerCount int, tenants Tenants) {
	const (
		maxPartitions     = 3
		millisPerHour     = 3_600_000
		maxRetentionHours = 7 * 24
		aclsPerPrincipal  = 10
	)
	cleanupPolicies := []string{"delete", "compact", "compact,delete"}

	c.log.discard = true
	c.maxTopics = math.MaxInt
	c.bootstrap(brokerCount, largeClusterDisks)

	for range tenants.Topics {
		c.createTopicUpTo(maxPartitions)
		t := &c.topics[len(c.topics)-1]
		retentionHours := 1 + c.random.IntN(maxRetentionHours)
		cleanupPolicy := cleanupPolicies[c.random.IntN(len(cleanupPolicies))]
		c.setTopicConfig(t, "retention.ms", strconv.Itoa(retentionHours*millisPerHour))
		c.setTopicConfig(t, "cleanup.policy", cleanupPolicy)
		c.setTopicConfig(t, "min.insync.replicas", "2")
		c.flush()
	}

	for range tenants.ACLs {
		acl := &metadata.AccessControlEntryRecord{
			Id:             c.randomUUID(),
			ResourceType:   aclResourceTopic,
			ResourceName:   c.randomTopic().name,
			PatternType:    aclPatternLiteral,
			Principal:      fmt.Sprintf("User:tenant-%05d", c.random.IntN(tenants.ACLs)/aclsPerPrincipal),
			Host:           "*",
			Operation:      c.randomReadOrWrite(),
			PermissionType: aclPermissionAllow,
		}
		c.addLatest(c.settings, "acl "+acl.Id.String(), acl)
		c.flush()
	}

	// From here on, the number of topics stays about the same.
	c.log.discard = false
	c.maxTopics = len(c.topics)
}
