// Package config reads a server.properties file the way KafkaConfig does in a given Kafka
// version. [Check] returns a typed [Node] and the errors that Kafka would report, each
// with a position in the file and a hint on how to fix it.
//
// A file passes through the same phases as in Kafka:
//
//	load       java.util.Properties reads the bytes as Latin-1, then overrides are applied
//	providers  ${provider:path:key} is replaced if config.providers lists the provider
//	synonyms   node.id and broker.id are copied to each other
//	parse      each key is checked for its type, then for its range or valid values
//	fields     KafkaConfig computes its fields, such as the listeners and the protocol map
//	values     KafkaConfig.validateValues checks combinations of keys
//
// Kafka stops at the first error, whereas Check continues and collects the others. It
// skips a check that reads a key that has already failed, so each mistake is reported
// once. Even for an invalid file, the Node contains every value that could be read.
//
// Some settings pass these phases and fail later during start-up; see [Node.LateFailures].
// [Resolve] overlays a file with the dynamic configs in the cluster's metadata.
//
// Config providers see only the files and environment variables that [Options] supplies.
package config
