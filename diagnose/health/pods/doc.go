// Package pods diagnoses Kubernetes pods, their logs, and the resources of a Strimzi cluster.
package pods
