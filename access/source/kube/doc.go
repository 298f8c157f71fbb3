// Package kube reads Kafka nodes that run on Kubernetes. It starts the user's own kubectl,
// which already handles credentials, proxies and API versions.
//
// An [Address] names a StatefulSet, a Strimzi cluster or a pod. [Client.Find] turns it into a
// [Workload], whose members are the Kafka nodes:
//
//	k8s://prod/kafka ─► Workload ─► Member ─┬─► its configuration, from the pod's specification
//	                                        ├─► the state and the logs of its containers
//	                                        └─► its volumes, through a Session
//
// A member need not have a pod. Claims outlive their pods, and a recovery reads them while
// the StatefulSet has no replicas or the Strimzi cluster is stopped.
//
// Only a process in the cluster can read a volume. A [Session] therefore runs the hidden
// command "kraftctl agent" with kubectl exec, in the first of these places that works:
//
//  1. A running container of the pod that already has kraftctl.
//  2. An ephemeral container that is added to the pod.
//  3. A temporary pod, if no pod uses the claim.
//
// The last two are called helpers. They change the cluster, so they require the user's
// consent. A helper's own process only idles, because its output would be stored in the pod's
// log, and a metadata log contains credentials.
//
// A running cluster is reached through a [Forwarder], which manages "kubectl port-forward"
// processes. [Workload.Dialer] maps each address that Kafka advertises to a pod and a port.
//
// The package reads Secrets only in [Workload.OperatorIdentity], which requires the user's consent.
package kube
