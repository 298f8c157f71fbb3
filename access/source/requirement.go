package source

import (
	"errors"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// Forms is a set of the forms that an argument can have.
type Forms uint8

// The forms of arguments.
const (
	LocalPaths      Forms = 1 << iota // anything on this machine
	RemoteDisks                       // ssh://HOST/PATH, or the volumes of a pod
	RunningClusters                   // kafka://HOST:PORT or k8s://NAMESPACE/NAME
)

func formOf(argument string) Forms {
	switch {
	case IsCluster(argument):
		return RunningClusters
	case IsHost(argument):
		return RemoteDisks
	default:
		return LocalPaths
	}
}

// A Requirement declares which forms of arguments a command, or one of its flags, can work with.
type Requirement struct {
	Accepts Forms

	// Message is the error for any other argument. {argument} stands for the argument, and
	// {description} for a phrase such as "a path on another host".
	Message string
	Hint    string
}

// Check returns a usage error for the first of args that does not meet the requirement.
func (r Requirement) Check(args ...string) error {
	for _, arg := range args {
		if r.Accepts&formOf(arg) == 0 {
			message := strings.NewReplacer("{argument}", arg, "{description}", describeArgument(arg)).Replace(r.Message)
			return fault.AsUsage(errors.New(message), r.Hint)
		}
	}
	return nil
}
