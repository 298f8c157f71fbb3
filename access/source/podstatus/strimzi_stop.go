package podstatus

import "github.com/kraftctl/kraftctl/internal/finding"

// The qualified names of the resources that stop a Strimzi cluster.
const (
	KafkaResources  = "kafkas.kafka.strimzi.io"
	PodSetResources = "strimzipodsets.core.strimzi.io"
)

// NodeSelector returns the option that selects the pods or pod sets of a Strimzi cluster's nodes.
// The second label excludes the cluster's other pods, such as the entity operator.
func NodeSelector(cluster string) string {
	return "--selector=strimzi.io/cluster=" + cluster + ",strimzi.io/name=" + cluster + "-kafka"
}

// StopAdvice returns the steps after which the cluster has no pods, and the operator will not
// create any. They keep the claims, and need no access to a volume.
func (s *Strimzi) StopAdvice() finding.Fix {
	kafka := KafkaResources + "/" + s.Name
	pause := s.Kubectl.With("annotate", kafka, PauseAnnotation+"=true", "--overwrite")
	awaitPause := s.Kubectl.With("wait", kafka, "--for=condition=ReconciliationPaused", "--timeout=10m")
	deletePodSets := s.Kubectl.With("delete", PodSetResources, NodeSelector(s.Name), "--cascade=foreground")

	// The pod sets are deleted twice. An operator that is down would create the missing pods as soon as
	// it is started, and a reconciliation that began before the pause can create the pod sets again.
	return finding.Advice("Pause the operator.").Run(pause).
		Thenf("Stop all pools, including the brokers.").Run(deletePodSets).Does(finding.Stop()).
		Thenf("Start the operator if it is down. Wait for the pause.").Run(awaitPause).
		Thenf("Remove any pods that have come back.").Run(deletePodSets)
}
