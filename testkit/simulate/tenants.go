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
	c.log.discard = true
	c.maxTopics = math.MaxInt
	c.bootstrap(brokerCount, largeClusterDisks)
	c.createTenantTopics(tenants.Topics)
	c.createTenantACLs(tenants.ACLs)

	// From here on, the number of topics stays about the same.
	c.log.discard = false
	c.maxTopics = len(c.topics)
}

// createTenantTopics creates count small topics with random configurations.
func (c *cluster) createTenantTopics(count int) {
	const (
		maxPartitions     = 3
		millisPerHour     = 3_600_000
		maxRetentionHours = 7 * 24
	)
	cleanupPolicies := []string{"delete", "compact", "compact,delete"}

	for range count {
		c.createTopicUpTo(maxPartitions)
		created := &c.topics[len(c.topics)-1]

		retentionHours := 1 + c.random.IntN(maxRetentionHours)
		cleanupPolicy := cleanupPolicies[c.random.IntN(len(cleanupPolicies))]
		c.setTopicConfig(created, "retention.ms", strconv.Itoa(retentionHours*millisPerHour))
		c.setTopicConfig(created, "cleanup.policy", cleanupPolicy)
		c.setTopicConfig(created, "min.insync.replicas", "2")
		c.flush()
	}
}

// createTenantACLs creates count ACLs. Each gives a random tenant access to a random topic.
func (c *cluster) createTenantACLs(count int) {
	const aclsPerTenant = 10 // on average

	for range count {
		id := c.randomUUID()
		topicName := c.randomTopic().name
		tenant := c.random.IntN(count) / aclsPerTenant
		operation := c.randomReadOrWrite()

		c.addLatest(c.settings, "acl "+id.String(), &metadata.AccessControlEntryRecord{
			Id:             id,
			ResourceType:   aclResourceTopic,
			ResourceName:   topicName,
			PatternType:    aclPatternLiteral,
			Principal:      fmt.Sprintf("User:tenant-%05d", tenant),
			Host:           "*",
			Operation:      operation,
			PermissionType: aclPermissionAllow,
		})
		c.flush()
	}
}
