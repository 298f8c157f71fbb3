// Package verify checks the files of a node's metadata log directory. For each problem,
// it reports which records can no longer be read. Package load adds what Kafka will do at startup.
//
// [Log] works in two steps:
//
//  1. Each file is checked by itself: batch sizes and CRCs, record encodings, index order.
//  2. The files are compared with each other. Segments must be contiguous, and indexes,
//     snapshots, leader-epoch-checkpoint and quorum-state must agree with the segments.
//
// The result is a [Report] with one [File] for each file and one [Problem] for each fault.
// [SingleFile] checks a single file, and [Report.Replay] adds consistency checks of the metadata.
package verify
