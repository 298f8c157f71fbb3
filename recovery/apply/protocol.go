package apply

import (
	"archive/tar"
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"github.com/kraftctl/kraftctl/access/source/kube"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/recovery"
)

// This file defines the input and output of "kraftctl agent install". The input is a request on one
// line, followed by a tar stream with the plan and, for staging, the files of the seed.

// phase is one of the three visits to a node.
type phase string

const (
	examinePhase phase = "examine"
	stagePhase   phase = "stage"
	commitPhase  phase = "commit"
)

// planEntry is the name of the plan in the tar stream.
const planEntry = "plan.json"

// argument is a configuration file or a log directory.
type argument struct {
	Name string // as the operator has passed it
	Path string // on the node's machine
}

// request asks for one phase on one machine.
type request struct {
	Phase   phase
	Hash    string        // of the plan
	Timeout time.Duration // for queries of the controllers

	// Either Arguments or Volumes locates the nodes.
	Arguments []argument
	Volumes   *kube.CollectRequest
	// MayRestart is true if the kubelet can start Kafka at any time.
	MayRestart bool

	// After the examination, a request concerns one node.
	Node   recovery.NodeState
	Action recovery.Action
}

// examinedNode is a node, and the arguments that stand for it.
type examinedNode struct {
	recovery.NodeState
	Arguments     []string
	IsOwnedByRoot bool // see [recovery.NodeOutcome]
}

// quorumAnswer is the result of querying the controllers.
type quorumAnswer struct {
	recovery.QuorumState
	Problem *recovery.Problem
}

// response is the result of a request.
type response struct {
	Problem *recovery.Problem

	Nodes   []examinedNode       // from the examination
	Answers []quorumAnswer       // from the examination
	Outcome recovery.NodeOutcome // from the commit
}

// seedIn returns the reader for the seed in a local directory.
func seedIn(dir string) recovery.SeedReader {
	return func(path string) (io.ReadCloser, error) {
		return fsx.OS{}.Open(fsx.Join(dir, filepath.FromSlash(path)))
	}
}

// openInput returns the agent's input for a request.
func openInput(req request, plan *recovery.Plan, seedDir string) io.ReadCloser {
	reader, writer := io.Pipe()
	go func() { writer.CloseWithError(writeInput(writer, req, plan, seedDir)) }()
	return reader
}

func writeInput(w io.Writer, req request, plan *recovery.Plan, seedDir string) error {
	if err := json.NewEncoder(w).Encode(req); err != nil {
		return err
	}

	archive := tar.NewWriter(w)
	if err := addFile(archive, planEntry, stage.ReportPrefix(seedDir)+stage.JSONReportSuffix); err != nil {
		return err
	}
	if req.Phase == stagePhase {
		for _, file := range plan.Rollout().StagingOrder() {
			if err := addFile(archive, file.Path, fsx.Join(seedDir, filepath.FromSlash(file.Path))); err != nil {
				return err
			}
		}
	}
	return archive.Close()
}

// addFile writes the local file to archive under the given name.
func addFile(archive *tar.Writer, name, file string) error {
	info, err := fsx.OS{}.Stat(file)
	if err != nil {
		return err
	}
	content, err := fsx.OS{}.Open(file)
	if err != nil {
		return err
	}
	defer content.Close()

	if err := archive.WriteHeader(&tar.Header{Name: name, Size: info.Size()}); err != nil {
		return err
	}
	_, err = io.Copy(archive, content)
	return err
}

// Serve reads one request from in, carries it out on this machine, and writes the response to out. The
// names in the stream are only compared with those in the plan, and never used as paths.
func Serve(ctx context.Context, env Env, in io.Reader, out io.Writer) error {
	input := bufio.NewReader(in)
	var req request
	line, err := input.ReadBytes('\n')
	if err := cmp.Or(err, json.Unmarshal(line, &req)); err != nil {
		return fault.New(fault.Usage, "", "invalid request on standard input: %w", err)
	}

	archive := tar.NewReader(input)
	open := func(name string) (io.ReadCloser, error) {
		for {
			header, err := archive.Next()
			if err != nil {
				return nil, fmt.Errorf("the upload ended before %s: %w", name, err)
			}
			if header.Name == name {
				return io.NopCloser(archive), nil
			}
		}
	}
	plan, err := receivePlan(open, req.Hash)
	if err != nil {
		return err
	}

	env.Opener.Timeouts.Connect = req.Timeout
	result := (&agent{env: env, plan: plan, seed: open}).handle(ctx, req)

	// The sender would report a broken pipe instead of the response.
	if _, err := io.Copy(io.Discard, input); err != nil {
		return err
	}
	return json.NewEncoder(out).Encode(result)
}

// receivePlan reads the plan from the stream, and checks that it is the one that the operator reviewed.
func receivePlan(open recovery.SeedReader, hash string) (*recovery.Plan, error) {
	content, err := open(planEntry)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(content)
	if err != nil {
		return nil, fmt.Errorf("cannot receive the recovery plan: %w", err)
	}
	plan, err := recovery.ParsePlan(data)
	if err != nil {
		return nil, err
	}
	if plan.Hash != hash {
		return nil, recovery.ErrModifiedPlan
	}
	if err := plan.CheckVersion(); err != nil {
		return nil, err
	}
	return plan, nil
}

// responseBuffer receives the output of an agent.
type responseBuffer struct{ data []byte }

func (b *responseBuffer) Write(data []byte) (int, error) {
	const maxResponse = 1 << 20
	if len(b.data)+len(data) > maxResponse {
		return 0, errors.New("the response is too long")
	}
	b.data = append(b.data, data...)
	return len(data), nil
}

// Reset discards what an earlier attempt has written.
func (b *responseBuffer) Reset() error {
	b.data = nil
	return nil
}
