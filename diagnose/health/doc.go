// Package health examines what is wrong with running or stopped nodes now.
//
// Its [Checks] run after those of package start, which simulate the start of the nodes that are
// not ready. They have no order, and cannot see each other's findings. [Diagnose] runs them on
// each cluster, and groups each finding under the finding that causes it.
//
// # Packages
//
// This package has only the list of the checks, the guards, the grouping and the verdict. The
// checks are in one package for each subject:
//
//	controllers    the leader and the voters of the quorum
//	nodes          nodes that are down, fenced or behind, and their partitions
//	disks          the log directories of brokers, and their replicas
//	connections    advertised addresses, certificates and ACLs
//	settings       the files, and the values that brokers run with
//	coordinators   the internal topics, and transactions
//	history        recurring faults, unclean elections and diverged logs
//	serverlogs     the errors in server logs
//	pods           Kubernetes pods, and Strimzi
//
// A subject never imports another. What two of them need is a conclusion in package infer, a fix
// in package advice, or a rule in package clusterrules. The folder shared has the code that only
// health checks need: the conditions of the verdict, and the findings about logged messages.
//
// # Where to start reading
//
// Read [Diagnose] in diagnose.go, list.go for the list of checks, and nodes/readiness.go as an
// example of a check. Four files then turn the findings into a diagnosis: order.go sorts them,
// causes.go groups them as their rules declare, shared_symptoms.go groups those of several nodes,
// and conclusion.go chooses what the report emphasizes. The guards are in crashed_brokers.go and
// postponed_repairs.go.
package health
