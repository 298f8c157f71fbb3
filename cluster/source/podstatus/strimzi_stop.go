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

// StopCommands returns the commands after which the cluster has no pods, and the operator will not
// create any. They keep the claims, and need no access to a volume.
func (s *Strimzi) StopCommands() []finding.Command {
	kafka := KafkaResources + "/" + s.Name
	deletePodSets := s.Kubectl.With("delete", PodSetResources, NodeSelector(s.Name), "--cascade=foreground")
	return []finding.Command{
		s.Kubectl.With("annotate", kafka, PauseAnnotation+"=true", "--overwrite"),

		// An operator that is down would create the missing pods as soon as it is started.
		deletePodSets,

		// A reconciliation that began before the pause can create the pod sets again.
		s.Kubectl.With("wait", kafka, "--for=condition=ReconciliationPaused", "--timeout=10m"),
		deletePodSets,
	}
}

// StopAdvice returns [Strimzi.StopCommands] with their instructions.
func (s *Strimzi) StopAdvice() finding.Fix {
	commands := s.StopCommands()
	return finding.Advice("Pause the operator.").Run(commands[0]).
		Thenf("Stop all pools, including the brokers.").Run(commands[1]).Does(finding.Stop()).
		Thenf("Start the operator if it is down. Wait for the pause.").Run(commands[2]).
		Thenf("Remove any pods that have come back.").Run(commands[3])
}
