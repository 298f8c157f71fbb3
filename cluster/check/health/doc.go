// Package health examines what is wrong with running or stopped nodes now.
//
// Its [Checks] run after those of package start, which simulate the start of the nodes that
// are not ready. They have no order, and cannot see each other's findings. [Diagnose] runs
// them on each cluster, and groups each finding under the finding that causes it.
//
// # Where to start reading
//
// Read [Diagnose] in diagnose.go, list.go for the list of checks, and readiness.go as an example
// of a check. Four files then turn the findings into a diagnosis: order.go sorts them, causes.go
// groups them as their rules declare, shared_symptoms.go groups those of several nodes, and
// conclusion.go chooses what the report emphasizes. conditions.go decides the verdict.
//
// lookups.go and steps.go have what several checks share. Most other files have the checks of one
// subject. The larger subjects start here:
//
//   - Nodes and the quorum: down_nodes.go, readiness.go, controllers.go and lost_majority.go.
//   - Brokers and partitions: brokers.go, and replicas.go for their disks.
//   - Addresses and TLS: advertised.go, rejections.go and served_certificates.go.
//   - Recent metadata changes: interruptions.go and unclean_elections.go.
//   - The settings of running brokers: running_config.go.
//   - Server logs: server_log.go.
//   - Kubernetes: pods.go and strimzi.go.
//   - The guards: crashed_brokers.go and postponed_repairs.go.
package health
