package filekind

import (
	"bytes"

	"github.com/kraftctl/kraftctl/internal/text"
)

// The patterns apply to a whole file in lower case, without its comments.
var (
	// namesZooKeeper matches Kafka's key in any spelling, the field of Stackable's operator, and the
	// section of a Strimzi or Confluent resource.
	namesZooKeeper = text.LazyRegexp(`zookeeper[._-]?(connect|configmapname)\b|\bzookeeper:\s+(replicas|endpoint):`)

	// namesKRaft matches the keys, the resources and the tool that only KRaft nodes need.
	namesKRaft = text.LazyRegexp(keyPattern + `|kraft|nodepool|kafka-storage`)

	// disablesKRaft matches the value with which Bitnami's chart selects ZooKeeper.
	disablesKRaft = text.LazyRegexp(`\bkraft(:\s+|\.)enabled(: *|=)false\b`)
)

// UsesOnlyZooKeeper reports whether content, which could not be checked, configures brokers in
// ZooKeeper mode, and shows no sign of a KRaft node.
func UsesOnlyZooKeeper(content []byte) bool {
	code := withoutComments(content)
	selectsZooKeeper := contains(code, "zookeeper") && (namesZooKeeper().Match(code) || disablesKRaft().Match(code))
	return selectsZooKeeper && !MayUseKRaft(content)
}

// MayUseKRaft reports whether content shows any sign of a KRaft node.
func MayUseKRaft(content []byte) bool {
	return namesKRaft().Match(disablesKRaft().ReplaceAll(withoutComments(content), nil))
}

// withoutComments returns content in lower case, and without its comment lines.
func withoutComments(content []byte) []byte {
	var code []byte
	for line := range bytes.Lines(content) {
		if !isComment(bytes.TrimSpace(line)) {
			code = appendLower(code, line)
		}
	}
	return code
}
