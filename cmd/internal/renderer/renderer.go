// Package renderer runs the user's helm or kustomize on a private copy of a chart or overlay.
// The copy is described by a [render.Job]. The tool gets none of the user's plugins or
// credentials, and is limited in its run time and in the size of its output.
package renderer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate/render"
)

// Timeout is how long a tool may take for one chart or overlay.
const Timeout = time.Minute

// maxOutput limits each of standard output and standard error, in bytes.
const maxOutput = 32 << 20

var errTooMuchOutput = fmt.Errorf("its output exceeded %d MiB", maxOutput>>20)

// Run renders a job and returns the manifests. Errors never contain the tool's output.
func Run(ctx context.Context, job *render.Job, timeout time.Duration) ([]byte, error) {
	program, subcommand, err := findProgram(job.Tool)
	if err != nil {
		return nil, err
	}

	tempDir, err := os.MkdirTemp("", "kraftctl-render-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(tempDir) }() // a failed cleanup does not affect the result
	dir, err := filepath.Abs(tempDir)
	if err != nil {
		return nil, err
	}
	args, err := writeCopy(dir, job)
	if err != nil {
		return nil, err
	}

	tool := command{program: program, args: append([]string{subcommand}, args...), dir: dir}
	return tool.run(ctx, job, timeout)
}

// A command is an invocation of helm or kustomize.
type command struct {
	program string // absolute path
	args    []string
	dir     string // the working directory, which has the copy of the files
}

// run runs the command for a job in an isolated environment, and returns its standard output.
func (c command) run(ctx context.Context, job *render.Job, timeout time.Duration) ([]byte, error) {
	// The tool is stopped if it prints too much or takes too long. The cause of the
	// cancellation records which of the two has happened.
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	ctx, stop := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("it did not finish within %s", timeout))
	defer stop()

	stdout := &boundedBuffer{cancel: cancel}
	stderr := &boundedBuffer{cancel: cancel}
	cmd := exec.CommandContext(ctx, c.program, c.args...)
	cmd.Dir = c.dir
	cmd.Env = environment(filepath.Join(c.dir, "home"))
	cmd.Stdout = stdout
	cmd.Stderr = stderr
	cmd.WaitDelay = time.Second
	if err := confine(cmd, job.Restricted); err != nil {
		return nil, err
	}

	err := cmd.Run()
	_, hasExited := errors.AsType[*exec.ExitError](err)
	switch {
	case ctx.Err() != nil:
		return nil, fmt.Errorf("%s was stopped (%w)", job.Tool, context.Cause(ctx))
	case hasExited:
		return nil, job.Failure(stderr.buffer.Bytes())
	case job.Restricted && errors.Is(err, os.ErrPermission):
		// The unprivileged user that confine has selected cannot execute the program.
		return nil, &render.Problem{
			Reason: "other users can write to the files, so kraftctl ran " + c.program +
				" as an unprivileged user, and permission was denied",
			Next: finding.Advice("Run kraftctl as the owner of the files"),
		}
	case err != nil:
		return nil, err
	}
	return stdout.buffer.Bytes(), nil
}

// findProgram looks up a tool in PATH, and returns the subcommand that renders manifests.
// kubectl can stand in for kustomize. A program in a relative entry of PATH is never used.
func findProgram(tool render.Tool) (program, subcommand string, err error) {
	type invocation struct{ program, subcommand string }
	candidates := []invocation{{program: "helm", subcommand: "template"}}
	if tool == render.Kustomize {
		candidates = []invocation{
			{program: "kustomize", subcommand: "build"},
			{program: "kubectl", subcommand: "kustomize"},
		}
	}
	for _, candidate := range candidates {
		if path, err := exec.LookPath(candidate.program); err == nil && filepath.IsAbs(path) {
			return path, candidate.subcommand, nil
		}
	}
	return "", "", &render.Problem{
		Reason: string(tool) + " was not found in PATH",
		Next:   finding.Fixf("Install %s and run the command again", tool),
	}
}

// writeCopy writes the job's files under dir, and returns the tool's arguments. All paths
// in the arguments have a fixed prefix, so they cannot be mistaken for options or URLs.
func writeCopy(dir string, job *render.Job) ([]string, error) {
	for _, file := range job.Files {
		if err := writeFile(filepath.Join(dir, "source", render.CopyPath(file.Name)), file.Data); err != nil {
			return nil, err
		}
	}
	args := []string{filepath.Join(dir, "source", render.CopyPath(job.Dir()))}
	if job.Tool == render.Kustomize {
		return args, nil
	}

	// Skip the schema validation, because Helm would download the URLs in a chart's schema.
	args = append(args, "--skip-schema-validation", "--skip-tests")
	for i, file := range job.Values {
		name := fmt.Sprintf("values-%d.yaml", i)
		if err := writeFile(filepath.Join(dir, name), file.Data); err != nil {
			return nil, err
		}
		args = append(args, "--values", name)
	}
	return args, nil
}

// writeFile writes a file that only its owner can read, and creates its parent directories.
func writeFile(name string, data []byte) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	return os.WriteFile(name, data, 0o600)
}

// homeVariables are the variables through which the tools find the user's own files.
var homeVariables = []string{
	"HOME", "USERPROFILE", "APPDATA", "XDG_CONFIG_HOME", "XDG_DATA_HOME", "XDG_CACHE_HOME",
	"HELM_PLUGINS", "KUSTOMIZE_PLUGIN_HOME", "KUBECONFIG",
}

// environment returns the tool's variables. home must be a path that does not exist, so that
// the tool finds no plugins, repositories, credentials or clusters.
func environment(home string) []string {
	env := []string{
		"GIT_ALLOW_PROTOCOL=none", // keeps git from fetching remote repositories
		"PATH=" + os.Getenv("PATH"),
	}
	for _, name := range homeVariables {
		env = append(env, name+"="+home)
	}
	return env
}

// A boundedBuffer stops the tool when it has printed too much.
type boundedBuffer struct {
	buffer bytes.Buffer
	cancel context.CancelCauseFunc
}

func (b *boundedBuffer) Write(data []byte) (int, error) {
	if b.buffer.Len()+len(data) > maxOutput {
		b.cancel(errTooMuchOutput)
		return 0, errTooMuchOutput
	}
	return b.buffer.Write(data)
}
