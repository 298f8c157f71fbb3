// Package ondisk reads the facts about a node from its files. It queries no Kafka server.
//
// Start with [ReadConfigured] for a node with a configuration file, and with [Disks] for a node
// without one. The other files belong to these subjects:
//
//   - Log directories: directory.go, then contents.go and replica.go.
//   - Metadata logs: metadata_log.go, then comparison.go.
//   - The facts in a backup: backup.go.
package ondisk
