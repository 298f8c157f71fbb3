// Package remote queries a running Kafka cluster over the Kafka protocol.
//
// This package is not part of the API. It serves only the commands of kraftctl, and its errors
// name their flags.
//
// [Connect] creates a [Cluster] from addresses and the settings of a Java client.properties
// file. A Cluster connects to a server on first use, with a franz-go client for that server alone.
// It adds a second client only if a request that depends on the active controller could block others.
// It sends each request to the server that the caller names, and does not retry a request that
// fails, so an error is evidence about that server. [IsUnreachable], [IsClientError] and related
// functions classify the errors.
//
// The administrative requests are built with kmsg. Package kadm cannot replace them, because it
// chooses among the brokers at their advertised addresses, and hides which of them has answered.
//
// The clients of a [Session] share their connections, and never wait twice for a silent server.
//
// [OpenView] presents the metadata log of the quorum leader as a file system. Package metalog
// can then read a running cluster in the same way as a log directory on disk.
//
// Servers are not trusted: the size of every response and the time to wait for it are limited.
package remote
