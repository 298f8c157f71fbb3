package export

import (
	"github.com/kraftctl/kraftctl/internal/text"
)

// Result summarizes the script that [WriteCommands] wrote.
type Result struct {
	// Commands is the number of commands in the script.
	Commands int
	// Losses counts the objects that the script does not recreate, by reason. The script
	// names them in comments that start with "# cannot be recreated:".
	Losses []Loss
}

// Loss is the number of objects that cannot be recreated for one reason.
type Loss struct {
	*Reason
	Count int
}

// String returns a phrase such as "3 SCRAM credentials, because ...".
func (l Loss) String() string {
	return text.Count(l.Count, l.What) + ", because " + l.Why
}

// Reason explains why Kafka's tools cannot recreate a type of object.
type Reason struct {
	What string // singular noun for the object, such as "SCRAM credential"
	Why  string // clause that follows "because"
}

// The reasons why an object is lost. They are compared by address.
var (
	lostTopicID       = &Reason{What: "topic ID", Why: "Kafka assigns a new ID to every topic that it creates"}
	lostPartitionGaps = &Reason{
		What: "topic",
		Why:  "the partition numbers have gaps, but Kafka's tools number partitions consecutively from 0",
	}
	lostPlacement = &Reason{What: "topic", Why: "a partition has no replicas to place"}

	lostSecret = &Reason{What: "configuration", Why: "the value is secret; pass --show-secrets to include it"}
	lostConfig = &Reason{
		What: "configuration",
		Why:  "kafka-configs.sh or the cluster does not accept the configuration",
	}
	lostResource = &Reason{What: "resource configuration", Why: "kafka-configs.sh cannot configure the resource"}
	lostQuota    = &Reason{What: "quota", Why: "kafka-configs.sh does not accept the quota"}

	lostCredential = &Reason{
		What: "SCRAM credential",
		Why:  "kafka-configs.sh requires the password, which is not stored in the metadata",
	}
	lostToken = &Reason{What: "delegation token", Why: "Kafka cannot create a token with its original ID and HMAC"}
	lostACL   = &Reason{What: "ACL", Why: "kafka-acls.sh does not accept the ACL"}
)

// allReasons lists the reasons in the order of [Result.Losses].
var allReasons = []*Reason{
	lostPartitionGaps, lostPlacement,
	lostSecret, lostConfig, lostResource, lostQuota,
	lostCredential, lostToken, lostACL,
	lostTopicID,
}
