// This file derives the members of a StatefulSet, including those whose pods do not exist.

package kube

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// maxReplicas bounds the pods that are derived from the replica count of a StatefulSet.
const maxReplicas = 10_000

// membersOfSet returns a member for each pod that a StatefulSet has or should have.
//
// If the StatefulSet was scaled to zero, its claims show which nodes it had. Otherwise, a
// claim beyond the replica count was left behind by a scale-down and is not a member.
func membersOfSet(set *statefulSet, pods []*pod, claims []*claim) ([]*Member, error) {
	podPrefix := set.Metadata.Name + "-"
	replicas := set.Spec.Replicas
	if replicas == 0 {
		replicas = formerReplicas(set, claims)
	}
	if replicas > maxReplicas {
		return nil, fmt.Errorf("StatefulSet %s has %d replicas, but kraftctl supports at most %d",
			set.Metadata.Name, replicas, maxReplicas)
	}

	// The value is nil for a pod that should exist but does not.
	podsByOrdinal := map[int]*pod{}
	for i := range replicas {
		podsByOrdinal[set.Spec.Ordinals.Start+i] = nil
	}
	for _, p := range pods {
		if ordinal, ok := ordinalOf(p.Metadata.Name, podPrefix); ok {
			podsByOrdinal[ordinal] = p
		}
	}

	var members []*Member
	for _, ordinal := range slices.Sorted(maps.Keys(podsByOrdinal)) {
		member, err := memberOfSet(set, ordinal, podsByOrdinal[ordinal], claims)
		if err != nil {
			return nil, err
		}
		members = append(members, member)
	}
	return members, nil
}

// formerReplicas estimates the replica count that a StatefulSet had before it was scaled to
// zero. The result covers the claim with the highest ordinal. Because the last claims may
// have been deleted, it is also at least the count in the last applied manifest.
func formerReplicas(set *statefulSet, claims []*claim) int {
	var applied statefulSet
	manifest := set.Metadata.Annotations["kubectl.kubernetes.io/last-applied-configuration"]
	// Only "kubectl apply" sets the annotation. Without it, the count starts at zero.
	_ = json.Unmarshal([]byte(manifest), &applied)

	replicas := applied.Spec.Replicas
	for _, template := range set.Spec.VolumeClaimTemplates {
		claimPrefix := template.Metadata.Name + "-" + set.Metadata.Name + "-"
		for _, claim := range claims {
			if ordinal, ok := ordinalOf(claim.Metadata.Name, claimPrefix); ok {
				replicas = max(replicas, ordinal-set.Spec.Ordinals.Start+1)
			}
		}
	}
	return replicas
}

// memberOfSet returns the member with an ordinal. p is nil if its pod does not exist.
func memberOfSet(set *statefulSet, ordinal int, p *pod, claims []*claim) (*Member, error) {
	hasPod := p != nil
	if !hasPod {
		var err error
		p, err = podFromTemplate(set, ordinal)
		if err != nil {
			return nil, fmt.Errorf("invalid pod template in StatefulSet %s: %w", set.Metadata.Name, err)
		}
	}

	member, err := newMember(p)
	if err != nil {
		return nil, err
	}
	member.HasPod = hasPod
	member.Ordinal = ordinal
	member.claims = claimsByName(claims)
	return member, nil
}

// ordinalOf returns the number in a name such as kafka-2, if prefix is all that precedes it.
func ordinalOf(name, prefix string) (int, bool) {
	suffix, hasPrefix := strings.CutPrefix(name, prefix)
	ordinal, err := strconv.Atoi(suffix)
	if !hasPrefix || err != nil {
		return 0, false
	}
	isCanonical := strconv.Itoa(ordinal) == suffix // rejects "02" and "+2"
	return ordinal, isCanonical && ordinal >= 0
}

// ordinalPrefix returns name up to and including its last hyphen, or "" if it has none.
func ordinalPrefix(name string) string {
	return name[:strings.LastIndexByte(name, '-')+1]
}

// splitPodName splits a name such as kafka-2 into the name of a StatefulSet and an ordinal.
// ok is false if the name does not have that form.
func splitPodName(name string) (setName string, ordinal int, ok bool) {
	setName = strings.TrimSuffix(ordinalPrefix(name), "-")
	ordinal, ok = ordinalOf(name, setName+"-")
	return setName, ordinal, ok
}

// podFromTemplate returns the pod that the StatefulSet controller would create.
func podFromTemplate(set *statefulSet, ordinal int) (*pod, error) {
	var template struct {
		Metadata objectMeta     `json:"metadata"`
		Spec     map[string]any `json:"spec"`
	}
	if err := json.Unmarshal(set.Spec.Template, &template); err != nil {
		return nil, err
	}

	metadata := template.Metadata
	metadata.Name = fmt.Sprintf("%s-%d", set.Metadata.Name, ordinal)
	metadata.Namespace = set.Metadata.Namespace
	metadata.Labels = map[string]string{
		"apps.kubernetes.io/pod-index":       strconv.Itoa(ordinal),
		"statefulset.kubernetes.io/pod-name": metadata.Name,
	}
	maps.Copy(metadata.Labels, template.Metadata.Labels)

	// A claim replaces a template volume of the same name. [pod.volume] returns the first
	// match, so the claims come first.
	var volumes []any
	for _, claimTemplate := range set.Spec.VolumeClaimTemplates {
		name := claimTemplate.Metadata.Name
		source := &claimSource{ClaimName: name + "-" + metadata.Name}
		volumes = append(volumes, volume{Name: name, PersistentVolumeClaim: source})
	}
	templateVolumes, _ := template.Spec["volumes"].([]any)
	spec := map[string]any{}
	maps.Copy(spec, template.Spec)
	spec["volumes"] = append(volumes, templateVolumes...)
	return newPod(metadata, spec)
}

// ClaimCommands returns the commands that create the missing claims of the last pod that a
// StatefulSet has with the given replica count. The StatefulSet uses a claim that has the right name.
func (w *Workload) ClaimCommands(replicas int) []finding.Command {
	ordinal := w.set.Spec.Ordinals.Start + replicas - 1
	existing := w.Members[0].claims

	var commands []finding.Command
	for _, template := range w.set.Spec.VolumeClaimTemplates {
		claim := objectMeta{
			Name:        fmt.Sprintf("%s-%s-%d", template.Metadata.Name, w.set.Metadata.Name, ordinal),
			Labels:      map[string]string{},
			Annotations: template.Metadata.Annotations,
		}
		maps.Copy(claim.Labels, template.Metadata.Labels)
		maps.Copy(claim.Labels, w.set.Spec.Selector.MatchLabels)
		if existing[claim.Name] == nil {
			commands = append(commands, w.createClaimCommand(claim, template.Spec))
		}
	}
	return commands
}

// createClaimCommand returns the command that creates a PersistentVolumeClaim.
func (w *Workload) createClaimCommand(metadata objectMeta, spec any) finding.Command {
	manifest, _ := json.Marshal(map[string]any{ //nolint:errchkjson // the values are strings or valid JSON
		"apiVersion": "v1",
		"kind":       "PersistentVolumeClaim",
		"metadata":   metadata,
		"spec":       spec,
	})
	return finding.PrintLine(string(manifest)).PipeTo(w.kubectl("create", "--filename=-"))
}
