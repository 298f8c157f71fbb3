package kube

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/cmd/internal/transport"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
)

const (
	kubectl = "kubectl"

	// requestTimeout bounds a request that transfers no files. It is not passed as
	// --request-timeout, because that flag makes kubectl ignore a pod's service account.
	requestTimeout = 30 * time.Second

	// maxResponseBytes is enough for the pods of several hundred brokers.
	maxResponseBytes = 64 << 20
)

// Client runs kubectl. The zero value uses kubectl's current context.
type Client struct {
	Context    string // the value of --context, or empty
	Kubeconfig string // the value of --kubeconfig, or empty

	// OnRun, if it is not nil, is called before each run of kubectl, possibly concurrently.
	OnRun func(commandLine []string)
}

// Flags returns the flags that select the cluster. kubectl and kraftctl use the same names.
func (c *Client) Flags() []string {
	var flags []string
	if c.Kubeconfig != "" {
		flags = append(flags, "--kubeconfig="+c.Kubeconfig)
	}
	if c.Context != "" {
		flags = append(flags, "--context="+c.Context)
	}
	return flags
}

func (c *Client) commandLine(namespace string, args ...string) []string {
	return slices.Concat([]string{kubectl}, c.Flags(), []string{"--namespace=" + namespace}, args)
}

// ShellCommand returns a kubectl command for the user to paste into a shell.
func (c *Client) ShellCommand(namespace string, args ...string) string {
	return strings.Join(text.FormatEach(c.commandLine(namespace, args...), text.ShellQuote), " ")
}

// stream runs kubectl until it exits or ctx ends. stdin may be nil. The error is a
// *commandError if kubectl exited with a code other than 0.
func (c *Client) stream(ctx context.Context, namespace string, args []string, stdin io.Reader, out io.Writer) error {
	words := c.commandLine(namespace, args...)
	if c.OnRun != nil {
		c.OnRun(words)
	}

	stderr, err := transport.Run(ctx, words, stdin, out)
	_, hasExited := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil:
		return nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return fault.New(fault.Failure, "check the connection with '"+c.ShellCommand(namespace, "get", "pods")+"'",
			"'kubectl %s' timed out", args[0])
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, exec.ErrNotFound):
		return fault.New(fault.Usage, "install kubectl, and make sure that it is in PATH",
			"k8s:// addresses require kubectl, which was not found")
	case hasExited:
		return &commandError{verb: args[0], namespace: namespace, stderr: stderr}
	default:
		return fmt.Errorf("cannot run kubectl: %w", err)
	}
}

// request runs a short kubectl command and returns its output. stdin may be nil.
func (c *Client) request(ctx context.Context, namespace string, stdin []byte, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	out := &boundedBuffer{}
	err := c.stream(ctx, namespace, args, bytes.NewReader(stdin), out)
	return out.data, err
}

// boundedBuffer is a buffer that fails instead of growing beyond maxResponseBytes.
type boundedBuffer struct {
	data []byte
}

func (b *boundedBuffer) Write(data []byte) (int, error) {
	if len(b.data)+len(data) > maxResponseBytes {
		return 0, fmt.Errorf("the response is larger than %d MiB", maxResponseBytes>>20)
	}
	b.data = append(b.data, data...)
	return len(data), nil
}

// getAll returns the objects that "kubectl get ARGS" finds. Objects that do not exist are
// left out.
func getAll[T any](ctx context.Context, c *Client, namespace string, args ...string) ([]*T, error) {
	data, err := c.request(ctx, namespace, nil,
		slices.Concat([]string{"get"}, args, []string{"--ignore-not-found", "--output=json"})...)
	if err != nil || len(bytes.TrimSpace(data)) == 0 {
		return nil, err
	}

	// kubectl prints a list unless it was asked for exactly one name.
	var list struct {
		Kind  string `json:"kind"`
		Items []*T   `json:"items"`
	}
	err = json.Unmarshal(data, &list)
	if err == nil && !strings.HasSuffix(list.Kind, "List") {
		list.Items = []*T{new(T)}
		err = json.Unmarshal(data, list.Items[0])
	}
	if err != nil {
		return nil, fmt.Errorf("invalid output of 'kubectl get %s': %w", args[0], err)
	}
	return slices.DeleteFunc(list.Items, func(item *T) bool { return item == nil }), nil
}

// getOne returns the object with a name, or nil if it does not exist.
func getOne[T any](ctx context.Context, c *Client, namespace, resource, name string) (*T, error) {
	objects, err := getAll[T](ctx, c, namespace, resource, name)
	if len(objects) == 0 {
		return nil, err
	}
	return objects[0], nil
}

// commandError is a failure that kubectl, or a command that it executed, has reported.
type commandError struct {
	verb      string // the kubectl command, such as "get"
	namespace string
	stderr    string
}

// deniedRequest matches the API server's message for a request that RBAC does not allow.
var deniedRequest = text.LazyRegexp(`cannot (\w+) resource "([\w/]+)"`)

// isDenied reports whether err is the lack of a permission.
func isDenied(err error) bool {
	failure, ok := errors.AsType[*commandError](err)
	return ok && deniedRequest().MatchString(failure.stderr)
}

// isFromAgent reports whether kubectl has started kraftctl, which then failed.
func (e *commandError) isFromAgent() bool {
	return strings.HasPrefix(e.stderr, "kraftctl: ") || strings.Contains(e.stderr, "\nkraftctl: ")
}

// Is recognizes [ErrEmptyVolume].
func (e *commandError) Is(target error) bool {
	return target == ErrEmptyVolume && strings.Contains(e.stderr, "kraftctl: "+target.Error())
}

func (e *commandError) Error() string {
	message, _, _ := e.explain()
	return message
}

// As converts the error to a [fault.Error].
func (e *commandError) As(target any) bool {
	_, hint, kind := e.explain()
	return fault.As(target, kind, e, hint)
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

	// kubectl logs each failed attempt before it prints the error.
	lines := slices.DeleteFunc(transport.LastLines(e.stderr), func(line string) bool {
		return logLine().MatchString(line) || strings.HasPrefix(line, "command terminated with exit code")
	})
	reported := strings.TrimPrefix(strings.Join(lines, "; "), "error: ")

	const selectCluster = "select the cluster with --context or --kubeconfig, and check it with 'kubectl get pods'"
	switch {
	case clusterUnreachable().MatchString(reported):
		return "cannot connect to the Kubernetes API server: " + reported, selectCluster, fault.Failure
	case invalidKubeconfig().MatchString(reported):
		return "kubectl cannot use its configuration: " + reported, selectCluster, fault.Usage
	case e.isFromAgent():
		return reported, "", fault.Failure
	default:
		return fmt.Sprintf("'kubectl %s' failed: %s", e.verb, reported), "", fault.Failure
	}
}

// These patterns match the standard error of kubectl.
var (
	logLine            = text.LazyRegexp(`^[EWI]\d{4} \d\d:`)
	clusterUnreachable = text.LazyRegexp(`Unable to connect to the server|connection to the server .* was refused`)
	invalidKubeconfig  = text.LazyRegexp(
		`context .*(does not exist|not found)|You must be logged in|Error in configuration|^stat |loading config file`)
)
