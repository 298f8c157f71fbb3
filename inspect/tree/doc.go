// Package tree presents the cluster state in an [image.Image] as a tree of paths, and
// compares two states path by path. The commands that browse the state, or print how it
// has changed, are built on it.
//
// [Root] returns the tree of an image, [Diff] and [Changes] compare two images, and
// [AffectedPaths] returns the paths that a record affects. [Disagreements] compares two
// images that different Kafka versions may have written.
//
// # Paths
//
// Every entry of an image has a path that is stable across releases:
//
//	/brokers/3                   /configs/topic/foo/retention.ms    /topics/byName/foo/0
//	/controllers/1               /configs/broker/<default>/…        /topics/byId/UUID/0
//	/voters/1                    /quotas/user(alice)/…              /users/alice/SCRAM-SHA-256
//	/features/metadata.version   /acls/UUID                         /tokens/ID
//	/quorum, /producerIds, /migration, /provenance
//
// SCRAM keys and sensitive configuration values are [Field] values with Secret set. They
// are redacted unless the caller asks for secrets.
package tree
