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
	ACLs   int
}

// growTenants starts a large cluster, and creates the topics and ACLs of its tenants.
func (c *cluster) growTenants(brokers int, tenants Tenants) {
	c.log.removed = true
	c.mostTopics = math.MaxInt
	c.start(brokers, 4)

	for range tenants.Topics {
		c.createTopicUpTo(3)
		t := &c.topics[len(c.topics)-1]
		c.configureTopic(t, "retention.ms", strconv.Itoa(3600000*(1+c.IntN(168))))
		c.configureTopic(t, "cleanup.policy", []string{"delete", "compact", "compact,delete"}[c.IntN(3)])
		c.configureTopic(t, "min.insync.replicas", "2")
		c.flush()
	}

	for range tenants.ACLs {
		acl := &metadata.AccessControlEntryRecord{
			Id:             c.uuid(),
			ResourceType:   2, // TOPIC
			ResourceName:   c.topics[c.IntN(len(c.topics))].name,
			PatternType:    3, // LITERAL
			Principal:      fmt.Sprintf("User:tenant-%05d", c.IntN(tenants.ACLs)/10),
			Host:           "*",
			Operation:      int8(3 + c.IntN(2)), // READ or WRITE
			PermissionType: 3,                   // ALLOW
		}
		c.set(c.settings, "acl "+acl.Id.String(), acl)
		c.flush()
	}

	c.log.removed = false
	c.mostTopics = len(c.topics)
}
