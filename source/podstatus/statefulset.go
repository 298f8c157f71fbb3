package podstatus

import (
	"fmt"
	"strconv"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// StatefulSet describes which pods a StatefulSet runs. Their ordinals are always consecutive.
type StatefulSet struct {
	Name         string `json:"name"`
	FirstOrdinal int    `json:"firstOrdinal,omitempty"`
	Replicas     int    `json:"replicas"`

	// DeletesClaims is true if a scale-down deletes the claims of the pods that it removes.
	DeletesClaims bool `json:"deletesClaims,omitempty"`
}

// PodName returns the name of the pod with an ordinal.
func (s StatefulSet) PodName(ordinal int) string { return s.Name + "-" + strconv.Itoa(ordinal) }

// ScaleCommand returns the command that sets the replica count. kubectl is [Status.Kubectl].
func (s StatefulSet) ScaleCommand(kubectl finding.Command, replicas int) finding.Command {
	return kubectl.With("scale", "statefulset", s.Name, "--replicas="+strconv.Itoa(replicas))
}

// RangeCommand returns the command that sets both the first ordinal and the replica count. They
// must change together, because the StatefulSet would otherwise create a pod for a new node.
func (s StatefulSet) RangeCommand(kubectl finding.Command, firstOrdinal, replicas int) finding.Command {
	return s.patch(kubectl, fmt.Sprintf(`{"ordinals":{"start":%d},"replicas":%d}`, firstOrdinal, replicas))
}

// RetainClaimsFix returns the step that must precede a scale-down. It is empty if the claims are kept anyway.
func (s StatefulSet) RetainClaimsFix(kubectl finding.Command) finding.Fix {
	if !s.DeletesClaims {
		return finding.Fix{}
	}
	return finding.Fixf("Make StatefulSet %s keep its claims, which the next step would otherwise delete.", s.Name).
		Run(s.patch(kubectl, `{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain"}}`))
}

func (s StatefulSet) patch(kubectl finding.Command, spec string) finding.Command {
	return kubectl.With("patch", "statefulset", s.Name, "--patch", `{"spec":`+spec+`}`)
}
