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

	"github.com/kraftctl/kraftctl/access/source/transport"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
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

	reviews permissionReviews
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

// commandLine returns the words of a kubectl command, starting with "kubectl".
func (c *Client) commandLine(namespace string, args ...string) []string {
	return slices.Concat([]string{kubectl}, c.Flags(), []string{"--namespace=" + namespace}, args)
}

// ShellCommand returns a kubectl command for the user to paste into a shell.
func (c *Client) ShellCommand(namespace string, args ...string) finding.Command {
	return finding.Command{Args: c.commandLine(namespace, args...)}
}

// stream runs kubectl until it exits or ctx ends. args starts with a verb such as "get", and
// stdin may be nil. The error is a *commandError if kubectl exited with a code other than 0.
func (c *Client) stream(ctx context.Context, namespace string, args []string, stdin io.Reader, out io.Writer) error {
	words := c.commandLine(namespace, args...)
	if c.OnRun != nil {
		c.OnRun(words)
	}

	stderr, err := transport.Run(ctx, words, stdin, out)
	verb := args[0]
	_, hasExited := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil:
		return nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return fault.New(fault.Failure,
			"check the connection with '"+c.ShellCommand(namespace, "get", "pods").String()+"'",
			"'kubectl %s' timed out", verb)
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, exec.ErrNotFound):
		return fault.New(fault.Usage, "install kubectl, and make sure that it is in PATH",
			"k8s:// addresses require kubectl, which was not found")
	case hasExited:
		return &commandError{client: c, verb: verb, namespace: namespace, stderr: stderr}
	default:
		return fmt.Errorf("cannot run kubectl: %w", err)
	}
}

// request runs a short kubectl command and returns its output. stdin may be nil.
func (c *Client) request(ctx context.Context, namespace string, stdin []byte, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	out := &boundedBuffer{}
	if err := c.stream(ctx, namespace, args, bytes.NewReader(stdin), out); err != nil {
		return nil, err
	}
	return out.data, nil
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
	getArgs := slices.Concat([]string{"get"}, args, []string{"--ignore-not-found", "--output=json"})
	data, err := c.request(ctx, namespace, nil, getArgs...)
	if err != nil {
		return nil, err
	}

	objects, err := decodeObjects[T](data)
	if err != nil {
		return nil, fmt.Errorf("invalid output of 'kubectl get %s': %w", args[0], err)
	}
	return objects, nil
}

// decodeObjects decodes the output of "kubectl get", which is empty, a list, or a single
// object if exactly one name was requested. The result has no nil elements.
func decodeObjects[T any](data []byte) ([]*T, error) {
	if len(bytes.TrimSpace(data)) == 0 {
		return nil, nil
	}

	var list struct {
		Kind  string `json:"kind"`
		Items []*T   `json:"items"`
	}
	if err := json.Unmarshal(data, &list); err != nil {
		return nil, err
	}
	if strings.HasSuffix(list.Kind, "List") {
		return slices.DeleteFunc(list.Items, func(item *T) bool { return item == nil }), nil
	}

	object := new(T)
	if err := json.Unmarshal(data, object); err != nil {
		return nil, err
	}
	return []*T{object}, nil
}

// getOne returns the named object, or nil if it does not exist.
func getOne[T any](ctx context.Context, c *Client, namespace, resource, name string, flags ...string) (*T, error) {
	objects, err := getAll[T](ctx, c, namespace, append([]string{resource, name}, flags...)...)
	if err != nil || len(objects) == 0 {
		return nil, err
	}
	return objects[0], nil
}
