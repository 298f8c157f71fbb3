// Package start predicts what Kafka will do when nodes start, and decides whether a node
// may be started.
//
//	facts.Cluster ──► check.Run ──► Report ──► DecideStart ──► format, start, wait or refuse
//
// Kafka accepts many configurations with which it later fails or loses data. No single file
// shows such a problem, so the checks simulate the start of all given nodes. They follow the
// order in which Kafka itself meets problems:
//
//	each node      configuration, log directories, metadata log, listeners   the node exits
//	controllers    who can be elected leader, and with which log             no leader, or a stale one
//	brokers        authentication, registration, loading the logs            the broker waits or exits
//	partitions     who becomes leader, and which records it lacks            records are deleted
//
// lists.go has that order. Only a [check.Hazard] makes [DecideStart] block a node.
//
// The predicted behavior was observed on released Kafka versions, or read in the Kafka
// class that a comment names.
//
// # Packages
//
// This package has only the order, the guards and the decision. The checks are in one package for
// each subject:
//
//	configuration   the settings in the node's file and in the metadata
//	storage         the log directories, and whose they are
//	metadatalog     the node's metadata log, and its history
//	network         listeners, certificates, logins and authorization
//	election        the election of the quorum leader
//	replicas        loading the replicas
//	partitions      the leaders of the partitions, and lost records
//
// A subject never imports another. What two of them need is a conclusion in package infer, a
// fix in package advice, or a rule in package clusterrules.
package start
