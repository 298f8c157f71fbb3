// Package health examines what is wrong with running or stopped nodes now.
//
// Its [Checks] run after those of package start, which simulate the start of the nodes that
// are not ready. They have no order, and cannot see each other's findings. [Diagnose] runs
// them on each cluster, and groups each finding under the finding that causes it.
//
// # Where to start reading
//
// Read [Diagnose] in diagnose.go, list.go for the list of checks, and readiness.go as an example
// of a check. Three files then turn the findings into a diagnosis: causes.go groups and sorts
// them as their rules declare, shared_symptoms.go groups those of several nodes, and conclusion.go
// chooses what the report emphasizes.
//
// Most other files have the checks of one subject. The larger subjects start here:
//
//   - Nodes and the quorum: down_nodes.go, readiness.go, controllers.go and brokers.go.
//   - Recent metadata changes: interruptions.go and unclean_elections.go.
//   - The settings of running brokers: running_config.go.
//   - Kubernetes: pods.go and strimzi.go.
package health
