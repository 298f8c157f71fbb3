package images

import (
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate/deployfile/keyval"
)

// LocalDefaults are the variables that confluent-local sets if they are empty.
//
// Source: local/include/etc/confluent/docker/configureDefaults of confluentinc/kafka-images,
// v7.5.0 to v8.3.0.
var LocalDefaults = []struct{ Name, Value string }{
	{"CLUSTER_ID", "4L6g3nShT-eMCtK--X86sw"},
	{"KAFKA_PROCESS_ROLES", "broker,controller"},
	{"KAFKA_NODE_ID", "1"},
	{"KAFKA_CONTROLLER_QUORUM_VOTERS", "1@localhost:29093"},
	{"KAFKA_CONTROLLER_LISTENER_NAMES", "CONTROLLER"},
	{"KAFKA_LISTENERS", "PLAINTEXT://localhost:29092,CONTROLLER://localhost:29093,PLAINTEXT_HOST://0.0.0.0:9092"},
	{"KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://localhost:29092,PLAINTEXT_HOST://localhost:9092"},
	{"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT"},
	{"KAFKA_INTER_BROKER_LISTENER_NAME", "PLAINTEXT"},
	{"KAFKA_LOG_DIRS", "/tmp/kraft-combined-logs"},
	{"KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR", "1"},
	{"KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR", "1"},
	{"KAFKA_TRANSACTION_STATE_LOG_MIN_ISR", "1"},
	{"KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS", "0"},
	{"KAFKA_REST_LISTENERS", "http://0.0.0.0:8082"},
}

// localProperties returns the properties that confluent-local writes to kafka.properties.
// The KAFKA_REST_ variables configure the REST Proxy and are skipped.
func localProperties(env keyval.Settings, at finding.Place) keyval.Settings {
	isForRESTProxy := func(v keyval.Setting) bool { return strings.HasPrefix(v.Name, "KAFKA_REST_") }
	return confluentProperties(sliceutil.Reject(env, isForRESTProxy), at)
}
