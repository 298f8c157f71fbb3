package kube

import (
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/text"
)

var (
	// deadlineFlag captures VALUE in --first-deployment-until=VALUE. A space may take the
	// place of "=", and VALUE may be quoted.
	deadlineFlag = text.LazyRegexp(`--first-deployment-until[= ]+["']?([^\s"']+)`)

	// wholeVariableName captures NAME in a value that is only $NAME, ${NAME} or $(NAME).
	wholeVariableName = text.LazyRegexp(`^\$[({]?(\w+)[)}]?$`)
)

// FirstDeploymentDeadline returns the time until which a member with an empty volume may
// bootstrap a new cluster. It is zero if the pod does not run ensure with a known deadline.
func (w *Workload) FirstDeploymentDeadline(member *Member) time.Time {
	ensure := member.ensureContainer()
	if ensure == nil {
		return time.Time{}
	}
	commandLine := strings.Join(slices.Concat(ensure.Command, ensure.Args), " ")
	flag := deadlineFlag().FindStringSubmatch(commandLine)
	if flag == nil {
		return time.Time{}
	}

	value := flag[1]
	if reference := wholeVariableName().FindStringSubmatch(value); reference != nil {
		value = w.resolveDeadlineVariable(ensure, reference[1])
	}
	if value == quorum.Past {
		return quorum.PastDeadline()
	}
	deadline, _ := time.Parse(time.RFC3339, value) // an invalid value leaves the time unknown
	return deadline
}

// resolveDeadlineVariable returns the value of an environment variable of container c, or ""
// if it is not known.
func (w *Workload) resolveDeadlineVariable(c *container, name string) (value string) {
	// If the variable is defined more than once, the last definition takes effect.
	for _, env := range c.Env {
		if env.Name != name {
			continue
		}

		value = env.Value
		source := env.ValueFrom.ConfigMapKeyRef
		for _, cm := range w.configMaps {
			if cm.Metadata.Name == source.Name {
				value = cm.Data[source.Key]
			}
		}
	}
	return value
}
