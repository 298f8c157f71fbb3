package kube

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
)

// pastDeadline is an arbitrary time that has passed.
const pastDeadline = "2000-01-01T00:00:00Z"

var (
	// deadlineFlag captures VALUE in --first-deployment-until=VALUE. A space may take the
	// place of "=", and VALUE may be quoted.
	deadlineFlag = text.LazyRegexp(`--first-deployment-until[= ]+["']?([^\s"']+)`)

	// wholeVariableName captures NAME in a value that is only $NAME, ${NAME} or $(NAME).
	wholeVariableName = text.LazyRegexp(`^\$[({]?(\w+)[)}]?$`)
)

// Deadline is the value of the --first-deployment-until flag of "kraftctl ensure".
type Deadline struct {
	Time time.Time // zero if the flag is missing or its value is not known

	// ExpireCommand is a kubectl command that moves the deadline into the past. It is empty
	// unless the value comes from a ConfigMap.
	ExpireCommand string
}

// FirstDeploymentDeadline returns the time until which a member with an empty volume may
// bootstrap a new cluster.
func (w *Workload) FirstDeploymentDeadline(member *Member) Deadline {
	ensure := member.ensureContainer()
	if ensure == nil {
		return Deadline{}
	}
	commandLine := strings.Join(slices.Concat(ensure.Command, ensure.Args), " ")
	flag := deadlineFlag().FindStringSubmatch(commandLine)
	if flag == nil {
		return Deadline{}
	}

	var deadline Deadline
	value := flag[1]
	if reference := wholeVariableName().FindStringSubmatch(value); reference != nil {
		value, deadline.ExpireCommand = w.resolveDeadlineVariable(ensure, reference[1])
	}
	deadline.Time, _ = time.Parse(time.RFC3339, value) // an invalid value leaves the time unknown
	return deadline
}

// resolveDeadlineVariable returns the value of an environment variable of container c, or ""
// if it is not known. If a ConfigMap supplies the value, it also returns the command that
// changes the value to a time in the past.
func (w *Workload) resolveDeadlineVariable(c *container, name string) (value, expireCommand string) {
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
				expireCommand = w.expireCommand(source.Name, source.Key)
			}
		}
	}
	return value, expireCommand
}

// expireCommand returns the kubectl command that sets a key of a ConfigMap to pastDeadline.
func (w *Workload) expireCommand(configMapName, key string) string {
	patch := fmt.Sprintf(`{"data":{%q:%q}}`, key, pastDeadline)
	return w.client.ShellCommand(w.Address.Namespace, "patch", "configmap", configMapName, "--patch", patch).String()
}
