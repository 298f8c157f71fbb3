// Package collection writes the archives of kraftctl collect. A collection holds what
// other commands need to know about one node's disks:
//
//	meta.properties           of the directory with the metadata log, if it is formatted
//	bootstrap.checkpoint      if that directory has one
//	__cluster_metadata-0/…    the metadata log, if the node has one
//	kraftctl-facts.json       a collect.Cluster with one node: its log directories, their
//	                          replicas, its storage settings, and whether it was running
//	kraftctl-manifest.json    see package archive
//
// The contents of kraftctl-facts.json are called the facts.
//
// A backup holds only the valid part of a metadata log. A collection holds the files as they
// are, including corrupt ones, so that every command reaches the same conclusions as it
// would on the node itself. The cluster state is not part of the facts, because the reader
// can load it from the log.
//
// A collection may come from a compromised machine. [collect.ReadCollection] validates the
// facts, and no path in them is ever opened on the reader's machine.
package collection
