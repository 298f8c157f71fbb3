// Package configuration checks whether Kafka accepts a node's settings: its file, its plugins, the
// dynamic broker and topic configs, the feature levels, and what remains from ZooKeeper mode.
package configuration
