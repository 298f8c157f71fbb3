// Package online gathers the facts that only running servers and the network can provide.
//
// For a diagnosis, a [Querier] first finds the active controller and the metadata of each [Cluster]
// (first_contact.go and quorum.go), and then asks the individual brokers (contacts.go and broker_*.go).
// Before a start, only the controllers are asked; see [QueryControllers].
package online
