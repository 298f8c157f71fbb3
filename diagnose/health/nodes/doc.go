// Package nodes reports the nodes that are down, fenced, not ready or behind, together with the
// partitions that they affect. Start with readiness.go, down_nodes.go and brokers.go.
package nodes
