// This file builds the commands that stop and start a Strimzi cluster for a recovery. kraftctl
// prints them, and never changes Strimzi's resources itself. The methods require a workload of
// the kind [Strimzi].

package kube

import (
	"context"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// IsStrimziStopped reports whether the cluster has no pods, and the operator will not create any.
func (w *Workload) IsStrimziStopped(ctx context.Context) (bool, error) {
	selector := podstatus.NodeSelector(w.Strimzi.Name)

	// Even for a paused cluster, the operator creates the missing pods of a pod set.
	podSets, err := getAll[struct{}](ctx, w.client, w.Address.Namespace, podSetResources, selector)
	if err != nil {
		return false, err
	}
	if len(podSets) > 0 || slices.ContainsFunc(w.Members, func(member *Member) bool { return member.HasPod }) {
		return false, nil
	}

	kafka := w.Strimzi.Kafka
	if kafka == nil {
		return true, w.Strimzi.KafkaErr
	}
	_, hasPaused := kafka.Condition("ReconciliationPaused")
	return hasPaused && kafka.Annotations[podstatus.PauseAnnotation] == "true", nil
}

// StopStrimzi returns the steps after which [Workload.IsStrimziStopped] is true.
func (w *Workload) StopStrimzi() finding.Fix {
	cluster := podstatus.Strimzi{Name: w.Strimzi.Name, Kubectl: w.kubectl()}
	return cluster.StopAdvice()
}

// StartStrimzi returns the steps that resume the reconciliation, and wait for the given nodes.
func (w *Workload) StartStrimzi(nodeIDs []int32) finding.Fix {
	kafka := kafkaResources + "/" + w.Strimzi.Name
	return finding.Advice("Resume the operator, which starts all pods.").
		Run(w.kubectl("annotate", kafka, podstatus.PauseAnnotation+"-")).Does(finding.Start(nodeIDs...)).
		Thenf("Wait for the pods.").Run(w.kubectl("wait", kafka, "--for=condition=Ready", "--timeout=10m"))
}

// StrimziSetting returns the value of a key in spec.kafka.config, or "" if it is not set. Unlike
// [Member.Config], it includes the changes that were made while the cluster was paused.
func (w *Workload) StrimziSetting(key string) string {
	kafka, _ := decodeSpec(w.Strimzi.Kafka.Raw)["kafka"].(map[string]any)
	settings, _ := kafka["config"].(map[string]any)
	if value, isSet := settings[key]; isSet {
		return fmt.Sprint(value)
	}
	return ""
}

// StrimziClaimCommands returns the commands that create the missing claims of a member as its pool
// describes them. The operator adopts a claim that has the right name.
func (w *Workload) StrimziClaimCommands(member *Member) []finding.Command {
	pool := w.Strimzi.pool(member.pod.Metadata.Labels[strimziPoolLabel])
	if pool == nil || member.claims == nil {
		return nil
	}

	var commands []finding.Command
	for _, storage := range pool.storage.persistentVolumes() {
		name := storage.volumeName + "-" + member.Name()
		if member.claims[name] != nil {
			continue
		}

		spec := map[string]any{
			"accessModes": []string{"ReadWriteOnce"},
			"resources":   map[string]any{"requests": map[string]string{"storage": storage.Size}},
		}
		if storage.Class != "" {
			spec["storageClassName"] = storage.Class
		}
		if len(storage.Selector) > 0 {
			spec["selector"] = map[string]any{"matchLabels": storage.Selector}
		}
		labels := map[string]string{
			strimziClusterLabel: w.Strimzi.Name,
			strimziNameLabel:    w.Strimzi.Name + "-kafka",
			strimziPoolLabel:    pool.Name,
		}
		commands = append(commands, w.createClaimCommand(objectMeta{Name: name, Labels: labels}, spec))
	}
	return commands
}
