// Package connection decides whether one Kafka node can connect to another.
//
// Controllers connect to each other to vote, every node connects to the controllers, and
// followers connect to leaders. Each such connection passes through the same steps, in which
// each end reads only its own configuration:
//
//	listener       the server has the listener that the client looks for
//	protocol       both ends map their listener to the same security protocol
//	TLS            the server has a keystore, the ends share a TLS version, and the client trusts the server
//	certificate    the client has a trusted certificate, if the server requires one
//	mechanism      the server enables the client's SASL mechanism
//	login          both ends have a JAAS entry for that mechanism
//	credentials    the server accepts the client's user and password
//	authorization  the server allows ClusterAction to the client's principal
//
// [FindListener] selects the server's listener. [NewClient] and [NewServer] resolve the settings
// of the two ends, and [Connect] follows the steps. Callers differ only in the [Facts] that they
// add to the configurations. Whether an address leads to the server is for the caller to decide.
//
// The steps were observed on Kafka 4.4.0. Source: ChannelBuilders, JaasContext,
// DefaultKafkaPrincipalBuilder and StandardAuthorizerData.
package connection
