package podstatus

import (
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

// ScaleCommand returns the command that sets the replica count. kubectl is [Status.Kubectl].
func (s StatefulSet) ScaleCommand(kubectl finding.Command, replicas int) finding.Command {
	return kubectl.With("scale", "statefulset", s.Name, "--replicas="+strconv.Itoa(replicas))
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
