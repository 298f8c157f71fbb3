//go:build conformance

package conformance

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file creates the topics, users and damage that only some scenarios of TestDisasters
// need.

const (
	// lateTopic and lateUser are created after the surviving metadata log has ended.
	lateTopic    = "late"
	lateUser     = "alice"
	latePassword = "secret"

	// unreplicatedTopic has only one replica of each partition.
	unreplicatedTopic = "unreplicated"
	// twoReplicaTopic has one partition with two replicas.
	twoReplicaTopic = "pair"
)

// createUserWithACL creates lateUser and allows the user to read lateTopic.
func createUserWithACL(t *testing.T, c *disasterCluster) {
	t.Helper()
	admin := c.admin(t)
	user := kadm.UpsertSCRAM{User: lateUser, Mechanism: kadm.ScramSha256, Iterations: 4096, Password: latePassword}
	altered, err := admin.AlterUserSCRAMs(requestContext(t), nil, []kadm.UpsertSCRAM{user})
	if err := errors.Join(err, altered.Error()); err != nil {
		t.Fatalf("create user %s: %v", lateUser, err)
	}

	acl := kadm.NewACLs().Allow("User:" + lateUser).AllowHosts("*").Topics(lateTopic).
		ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpRead)
	if _, err := admin.CreateACLs(requestContext(t), acl); err != nil {
		t.Fatalf("create an ACL: %v", err)
	}
	mustHaveUserWithACL(t, c)
}

// mustHaveUserWithACL describes lateTopic as lateUser, which requires the password and
// the ACL.
func mustHaveUserWithACL(t *testing.T, c *disasterCluster) {
	t.Helper()
	client := connect(t, loopback(c.nodes[4].saslPort), scramLogin(lateUser, latePassword))
	defer client.Close()

	eventually(t, "user "+lateUser+" can describe its topic", func() error {
		request := kmsg.NewPtrMetadataRequest()
		request.Topics = []kmsg.MetadataRequestTopic{{Topic: kmsg.StringPtr(lateTopic)}}
		response, err := client.SeedBrokers()[0].Request(requestContext(t), request)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(response.(*kmsg.MetadataResponse).Topics[0].ErrorCode)
	})
}

// createUnreplicatedTopic creates one partition for each of the given brokers. A broker puts a
// new replica on the disk that has the fewest.
func createUnreplicatedTopic(t *testing.T, c *disasterCluster, brokers ...int32) {
	t.Helper()
	var assignment [][]int32
	for _, broker := range brokers {
		assignment = append(assignment, []int32{broker})
	}
	c.createAssignedTopic(t, unreplicatedTopic, map[string]string{"min.insync.replicas": "1"}, assignment...)
}

// createAssignedTopic creates a topic with one partition for each list of replicas.
func (c *disasterCluster) createAssignedTopic(
	t *testing.T, topic string, configs map[string]string, assignment ...[]int32,
) {
	t.Helper()
	createAssignedTopic(t, c.client(t), topic, configs, assignment...)
	c.expectPartitions(t, topic, int32(len(assignment)))
}

// truncateSegments simulates a lost page cache. It keeps the given percentage of each segment
// of a broker's topic data.
func truncateSegments(t *testing.T, broker *node, percent int64) {
	t.Helper()
	segments, err := filepath.Glob(filepath.Join(broker.logDir, "*", "*.log"))
	if err != nil || len(segments) < 2 {
		t.Fatalf("broker %d has the segments %v (error: %v), want at least 2", broker.id, segments, err)
	}

	for _, segment := range segments {
		if filepath.Base(filepath.Dir(segment)) == metalog.PartitionDir {
			continue
		}
		info, err := os.Stat(segment)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.Truncate(segment, info.Size()*percent/100); err != nil {
			t.Fatal(err)
		}
	}
}

// moveToSecondDisk moves the replicas of a topic from the first log directory of a stopped
// broker to the second, without updating the metadata.
func moveToSecondDisk(t *testing.T, broker *node, topic string) {
	t.Helper()
	replicas := globFiles(t, broker.logDir, topic+"-*")
	if len(replicas) == 0 {
		t.Fatalf("the first disk of node %d has no replica of topic %s", broker.id, topic)
	}
	for _, replica := range replicas {
		if err := os.Rename(replica, filepath.Join(secondDisk(broker), filepath.Base(replica))); err != nil {
			t.Fatal(err)
		}
	}
}
