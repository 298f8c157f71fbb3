// Package metadatalog checks whether a node can load its metadata log, and whether that log has the
// history of the cluster.
package metadatalog
