// Package kubernetes tests kraftctl and the files in deploy/kubernetes on a real Kubernetes
// cluster. The tests have the build tag "kubernetes":
//
//	make conformance-kubernetes
//	make conformance-kubernetes TESTFLAGS='-run TestExample'
//	make conformance-kubernetes TESTFLAGS=-short    # as in CI
//
// By default, the target starts a one-node cluster with cluster/cluster.sh, which requires
// root. To use the cluster in KUBECONFIG instead, set KRAFTCTL_KUBERNETES_IMAGE to a kraftctl
// image that the cluster can pull and that was built from this checkout. That cluster needs a
// default StorageClass. The tests create and delete namespaces whose names start with
// "kraftctl-test-".
//
// The tests build the kraftctl binary that they run outside the cluster, unless
// KRAFTCTL_KUBERNETES_BINARY is the absolute path of one.
//
// The tests deploy Kafka with the commands in docs/how-to/deploy.md. They write and read
// topic records with the program in the client directory, which runs in a pod.
//
// The tests named TestStrimzi run the real Strimzi operator, and are not part of the short run.
// They need your own cluster, with an installed operator that supports Kafka 4.3.1. Set
// KRAFTCTL_STRIMZI_NAMESPACE to the operator's namespace, which it must watch. Without that
// variable, the tests are skipped. Some tests stop the operator for a while, and one cordons all
// Kubernetes nodes.
package kubernetes
