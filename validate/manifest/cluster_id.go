package manifest

import "github.com/kraftctl/kraftctl/kraft/release"

// ClusterIDEmpty is the rule about containers that format their storage with an empty cluster ID.
const ClusterIDEmpty = "cluster-id-empty"

// checkEmptyClusterID reports a Confluent container that starts without a cluster ID.
//
// The Dockerfile of cp-kafka defines CLUSTER_ID as empty. Up to Confluent Platform 8.0, the
// start script runs "dub ensure", which rejects an empty variable. Since 8.1 (Kafka 4.1) it
// runs "ub ensure", which only tests whether the variable exists.
//
// Source: confluentinc/kafka-images, tags v8.0.4 and v8.1.0.
func (c *container) checkEmptyClusterID() {
	isConfluent := c.image.is("confluentinc/cp-kafka", "confluentinc/cp-server")
	acceptsEmptyID := isConfluent && c.effectiveRelease() >= release.V4_1
	if !c.isReleaseCertain || !acceptsEmptyID {
		return
	}
	if isKRaft(c.env) && !c.env.isSet("CLUSTER_ID") {
		c.addFault(ClusterIDEmpty, "CLUSTER_ID", c.place, "CLUSTER_ID is not set, so the cluster ID will be empty", "")
	}
}
