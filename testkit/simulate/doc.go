// Package simulate stands in for a Kafka cluster in tests and benchmarks.
//
// # Generated files
//
// [Write] simulates the life of a cluster and writes the metadata log that its
// controllers would have written. The simulation keeps the state of the brokers and
// topics in memory, applies one random event at a time, and appends the records of each
// event as one batch. [WriteAged] writes the log of a cluster that has been nearly idle for
// weeks. [WriteBroker] adds the log directories of a broker, and [WriteMonorepo] writes a
// source repository in which only a few files configure Kafka.
//
// The same options always produce the same bytes. All random values of a simulation come
// from one generator, so changing the order in which they are drawn changes the output.
//
// # Fake servers
//
// [Server] speaks the Kafka protocol and passes each request to a handler. Two fakes
// build on it: [Quorum] serves a metadata log and its snapshots, and [Controllers]
// describes and changes the voter set. [Lies] and [Garbled] corrupt the responses.
// A [Network] connects a client to servers in memory, and can make any request fail.
package simulate
