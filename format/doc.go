// Package format plans and performs the formatting of a KRaft node's log directories.
//
// [NewPlan] turns a [Request] into a [Plan] without writing anything. The plan holds the
// metadata.version, the feature levels, the bootstrap records and the files of each
// directory. It can be printed with [Plan.Lines] and executed with [Plan.Apply].
//
// NewPlan accepts the same requests and produces the same files as kafka-storage of the
// requested Kafka version (kafka.tools.StorageTool, and since 3.9
// org.apache.kafka.metadata.storage.Formatter). Only the error messages differ, apart
// from the additional safety checks that [Request.Exact] turns off.
//
// [Ensure] is the idempotent variant. It classifies each directory and plans only the
// missing work.
//
// [VersionMapping] and [Dependencies] implement the read-only subcommands of
// kafka-storage.
//
// The errors of this package name the flags that the fields of a Request correspond to.
package format
