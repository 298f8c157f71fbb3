// Package dump prints the records of metadata logs, snapshots and coordinator topics such
// as __consumer_offsets. It supports three formats: the text of kafka-dump-log, JSON Lines,
// and a compact format with one short line for each record.
//
// [Run] and [Follow] seek to the part of each file that the [Filter] can select, and split
// it into chunks. Several printers format the chunks concurrently into their own buffers,
// and the buffers are written in file order. Damage is reported and skipped. Secrets are
// masked unless [Options.ShowSecrets] is set. Most dumps omit no-op records; see [Options.PrintsNoOps].
//
// Most records identify a topic only by its ID, and a removal has only the ACL's ID. To print
// topic names, or to filter by topic, user or broker, first call [LearnTopics] on the files that
// [TopicSourceFiles] returns.
//
// A log can have hundreds of millions of records, so the text and JSON formats append to
// reused buffers and avoid allocating for each record.
package dump
