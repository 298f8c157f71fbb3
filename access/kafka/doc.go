// Package kafka queries a running Kafka cluster over the Kafka protocol.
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
//
// # Files
//
//   - The client: cluster.go, options.go, hosts.go and tunnel.go. first.go runs queries concurrently.
//   - Connections, from the top down: session.go, server_conn.go, server_state.go, link.go, login.go,
//     conn.go and dial.go.
//   - Errors: errors.go defines them, explain.go and response_error.go word them, and classify.go,
//     rejection.go and unusable.go decide what they prove.
//   - Security: settings.go and security.go. TLS is in trust.go, stores*.go, encrypted_key.go and
//     protocol.go, and SASL in jaas_file.go, oauth*.go, token_endpoint.go and gssapi.go.
//   - Administrative requests: describe.go, server_kind.go, broker_state.go, configs.go, logdirs.go,
//     hidden_topics.go, offsets.go, replica_ends.go, groups.go and transactions.go.
//   - Fetching the metadata log: discover.go, leader.go, fetch.go, batches.go and divergence.go.
//   - The log as files: view.go, listing.go, downloads.go, file.go, log_range.go, pieces.go and
//     identity_files.go.
package kafka
