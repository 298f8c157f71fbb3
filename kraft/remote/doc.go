// Package remote queries a running Kafka cluster over the Kafka protocol.
//
// This package is not part of the API. It serves only the commands of kraftctl, and its errors
// name their flags.
//
// [Connect] creates a [Cluster] from addresses and the settings of a Java client.properties
// file. A Cluster opens one connection per server on first use, and sends one request at a
// time on it. Unlike a general-purpose client, it sends each request once and to the server
// that the caller names, so an error is evidence about that server. [IsUnreachable],
// [IsClientError] and related functions classify the errors.
//
// [OpenView] presents the metadata log of the quorum leader as a file system. Package metalog
// can then read a running cluster in the same way as a log directory on disk.
//
// Servers are not trusted: the size of every response and the time to wait for it are limited.
package remote
