// This file presents the resources of a Strimzi cluster to the checks and to the linter.

package kube

import (
	"cmp"
	"errors"

	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/deployfile/workspace"
)

// maxConditionLength limits the characters of a condition's message.
const maxConditionLength = 600

// describeStrimzi returns the state of the Strimzi cluster to which the workload belongs, or nil if
// Strimzi does not manage the workload.
func (w *Workload) describeStrimzi() *podstatus.Strimzi {
	name := w.strimziName()
	if !objectName().MatchString(name) {
		return nil
	}
	status := &podstatus.Strimzi{
		Name:      name,
		Kubectl:   w.kubectl(),
		IsPartial: w.Kind != Strimzi,
	}
	status.AreClaimsUnknown = status.IsPartial || w.ClaimsErr != nil
	if !status.AreClaimsUnknown {
		status.UnusedControllerClaims = w.unusedControllerClaims()
	}

	cluster := w.Strimzi
	if cluster == nil {
		status.Unknown = "only one pod was passed"
		return status
	}
	if err := cmp.Or(cluster.KafkaErr, cluster.PoolsErr); err != nil {
		status.Unknown = err.Error()
	}
	if cluster.Kafka != nil {
		status.Conditions = describeConditions(cluster.Kafka)
	}
	return status
}

// describeVoterClaim returns the value of [podstatus.Status.VoterClaim].
func (m *Member) describeVoterClaim() *podstatus.Claim {
	isController := m.pod.Metadata.Labels[strimziControllerLabel] == "true"
	if m.Config != nil {
		isController = m.Config.IsController()
	}
	names := m.claimNames()
	if !m.IsStrimzi() || !isController || m.claims == nil || len(names) == 0 {
		return nil
	}

	// By default, the metadata log is on the first volume.
	name := names[0]
	if m.Config != nil {
		location, _ := m.locate(m.kafka, m.Config.MetadataLogDir)
		if source := m.pod.volume(location.volume).PersistentVolumeClaim; source != nil {
			name = source.ClaimName
		}
	}

	c := m.claims[name]
	if c == nil {
		return &podstatus.Claim{Name: name, IsMissing: true}
	}
	return &podstatus.Claim{
		Name:          name,
		Created:       c.Metadata.CreationTimestamp,
		IsBound:       c.Status.Phase == "Bound",
		HasDataSource: c.hasDataSource(),
	}
}

// describeConditions returns the conditions of a Kafka resource.
func describeConditions(kafka *StrimziResource) []podstatus.Condition {
	var conditions []podstatus.Condition
	for _, condition := range kafka.Conditions {
		conditions = append(conditions, podstatus.Condition{
			Kind:    "Kafka",
			Name:    kafka.Name,
			Type:    condition.Type,
			Status:  condition.Status,
			Reason:  condition.Reason,
			Message: text.Truncate(condition.Message, maxConditionLength),
			IsStale: kafka.ObservedGeneration < kafka.Generation,
		})
	}
	return conditions
}

// strimziManifests is [Workload.Manifests] for Strimzi. The pods do not show how Kafka is configured,
// so it returns the generated ConfigMaps and the resources from which they were generated.
func (w *Workload) strimziManifests() ([]workspace.File, error) {
	files := configMapFiles(w.configMaps)
	add := func(kind string, resource *StrimziResource) {
		metadata := objectMeta{
			Name:      resource.Name,
			Namespace: w.Address.Namespace,
			Labels:    map[string]string{strimziClusterLabel: w.strimziName()},
		}
		fields := map[string]any{"spec": decodeSpec(resource.Raw)}
		files = append(files, newManifestFile("kafka.strimzi.io/v1", kind, metadata, fields))
	}
	if w.Strimzi != nil && w.Strimzi.Kafka != nil {
		add("Kafka", w.Strimzi.Kafka)
		for _, pool := range w.Strimzi.Pools {
			add("KafkaNodePool", pool)
		}
	}

	if len(files) == 0 && w.configMapError == nil {
		return nil, errors.New("neither the Kafka resource nor the ConfigMaps of its nodes were found")
	}
	return files, w.configMapError
}
