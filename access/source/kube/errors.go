package kube

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/source/transport"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
)

// commandError is a failure that kubectl, or a command that it executed, has reported.
type commandError struct {
	client    *Client
	verb      string // the kubectl command, such as "get"
	namespace string
	stderr    string
}

// deniedRequest matches the API server's message for a request that RBAC does not allow,
// and captures the verb and the resource, as in `cannot list resource "pods"`.
var deniedRequest = text.LazyRegexp(`cannot (\w+) resource "([\w/]+)"`)

// isDenied reports whether err means that the API server denied a request.
func isDenied(err error) bool {
	failure, ok := errors.AsType[*commandError](err)
	return ok && deniedRequest().MatchString(failure.stderr)
}

// isUnknownResource reports whether err means that a custom resource is not installed.
func isUnknownResource(err error) bool {
	failure, ok := errors.AsType[*commandError](err)
	return ok && strings.Contains(failure.stderr, "doesn't have a resource type")
}

// isFromAgent reports whether the error comes from a kraftctl process that kubectl exec has
// started in a container, and not from kubectl itself.
func (e *commandError) isFromAgent() bool {
	return strings.HasPrefix(e.stderr, "kraftctl: ") || strings.Contains(e.stderr, "\nkraftctl: ")
}

// isAgentTooOld reports whether kraftctl in the container lacks the command that it was to run.
func (e *commandError) isAgentTooOld() bool {
	return e.isFromAgent() && strings.Contains(e.stderr, "unknown command")
}

// Is reports whether target is [ErrEmptyVolume] and the agent has printed that error.
func (e *commandError) Is(target error) bool {
	return target == ErrEmptyVolume && strings.Contains(e.stderr, "kraftctl: "+target.Error())
}

func (e *commandError) Error() string {
	message, _, _ := e.explain()
	return message
}

// As converts the error to a [fault.Error].
func (e *commandError) As(target any) bool {
	if _, wantsFault := target.(**fault.Error); !wantsFault {
		return false
	}
	_, hint, kind := e.explainFully()
	return fault.As(target, kind, e, hint)
}

// explainFully is like explain, but the hint for a denied request lists all missing permissions.
// That takes further requests, which are not worthwhile for the denials that kraftctl tolerates.
func (e *commandError) explainFully() (message, hint string, kind fault.Kind) {
	message, hint, kind = e.explain()
	if isDenied(e) {
		hint = e.client.withMissingPermissions(hint, e.namespace)
	}
	return message, hint, kind
}

// explain translates kubectl's standard error into a message, a hint and a kind of fault.
func (e *commandError) explain() (message, hint string, kind fault.Kind) {
	if denied := deniedRequest().FindStringSubmatch(e.stderr); denied != nil {
		verb := denied[1]
		resource := denied[2]
		message = fmt.Sprintf("Kubernetes denied the permission to %s %s in namespace %s", verb, resource, e.namespace)
		hint = fmt.Sprintf("add the verb %q for the resource %q to your Role; "+
			"'kraftctl help kubernetes' lists all required permissions", verb, resource)
		return message, hint, fault.Usage
	}

	reported := e.summarizeStderr()
	const selectCluster = "select the cluster with --context or --kubeconfig, and check it with 'kubectl get pods'"
	switch {
	case clusterUnreachable().MatchString(reported):
		return "cannot connect to the Kubernetes API server: " + reported, selectCluster, fault.Failure
	case invalidKubeconfig().MatchString(reported):
		return "kubectl cannot use its configuration: " + reported, selectCluster, fault.Usage
	case e.verb == "port-forward" && strings.Contains(reported, "(Forbidden)"): // by a policy other than RBAC
		return "Kubernetes denied the request: " + reported, "", fault.Usage
	case e.isFromAgent():
		return reported, "", fault.Failure
	default:
		return fmt.Sprintf("'kubectl %s' failed: %s", e.verb, reported), "", fault.Failure
	}
}

// summarizeStderr returns the end of the standard error as one line. It omits the log
// messages that kubectl prints for each failed attempt, and its note about the exit code.
func (e *commandError) summarizeStderr() string {
	lines := slices.DeleteFunc(transport.LastLines(e.stderr), func(line string) bool {
		return logLine().MatchString(line) || strings.HasPrefix(line, "command terminated with exit code")
	})
	return strings.TrimPrefix(strings.Join(lines, "; "), "error: ")
}

// These patterns match the standard error of kubectl.
var (
	// logLine matches the prefix of a log message, such as "E0131 12:".
	logLine = text.LazyRegexp(`^[EWI]\d{4} \d\d:`)

	// clusterUnreachable matches a failure to connect to the API server.
	clusterUnreachable = text.LazyRegexp(`Unable to connect to the server|connection to the server .* was refused`)

	// invalidKubeconfig matches the errors for an unknown context, rejected credentials, and a
	// kubeconfig file that is invalid or missing ("stat FILE: no such file or directory").
	invalidKubeconfig = text.LazyRegexp(
		`context .*(does not exist|not found)|You must be logged in|Error in configuration|^stat |loading config file`)
)
