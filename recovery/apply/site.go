package apply

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kube"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/recovery/pods"
)

// site is a place where an agent runs: this machine, an SSH login or a pod.
type site struct {
	name      string // the address of the login or the pod; empty for this machine
	arguments []argument
	pod       *pods.Node
}

// findSites groups the arguments by the place where they are.
func findSites(job *Job) ([]*site, error) {
	var sites []*site
	paths, _ := source.SplitNodeIDs(job.Arguments)
	for i, name := range paths {
		isSource := slices.Contains(job.Plan.Arguments, job.Arguments[i])
		if source.IsKubernetes(name) || slices.Contains(paths[:i], name) {
			continue
		}

		var login string
		arg := argument{Name: name, Path: name}
		if source.IsSSH(name) {
			var err error
			if login, arg.Path, err = source.SplitSSH(name); err != nil {
				return nil, err
			}
		} else if source.ClassifyPath(name) == source.Missing && !isSource {
			return nil, fault.New(fault.Usage, "pass the node's configuration file", "cannot access path %q", name)
		}

		at, exists := sliceutil.Find(sites, func(s *site) bool { return s.name == login })
		if !exists {
			at = &site{name: login}
			sites = append(sites, at)
		}
		at.arguments = append(at.arguments, arg)
	}

	if job.Pods != nil {
		for _, node := range job.Pods.Targets(job.Plan) {
			sites = append(sites, &site{name: node.Address.String(), pod: node})
		}
	}
	return sites, nil
}

// isLocal reports whether the site is this machine.
func (s *site) isLocal() bool { return s.name == "" }

// explain adds the name of the site to an error that occurred there.
func (s *site) explain(err error) error {
	if err == nil || s.isLocal() {
		return err
	}
	return fmt.Errorf("%s: %w", s.name, err)
}

// call is one request to a site, and its result.
type call struct {
	site     *site
	request  request
	response response
	err      error // why there is no response

	output responseBuffer
}

// failure returns why the call did not succeed, or nil.
func (c *call) failure() error {
	return c.site.explain(cmp.Or(c.err, c.response.Problem.Err()))
}

// decode sets the result of a call to another machine.
func (c *call) decode(transportErr error) {
	c.err = transportErr
	if c.err != nil {
		return
	}
	if err := json.Unmarshal(c.output.data, &c.response); err != nil {
		c.err = fault.New(fault.Failure, "use the same kraftctl version everywhere, and make sure that shell startup "+
			"files do not print anything", "invalid response: %w", err)
	}
}

// send carries out the calls and sets their results, even if it returns an error for an interrupt.
func (r *run) send(ctx context.Context, calls []*call) error {
	var hostCalls []*source.HostCall
	var tasks []*kube.Task
	var toHosts, toPods []*call
	for _, c := range calls {
		c.request.Hash = r.Plan.Hash
		c.request.Timeout = r.env.Opener.Timeouts.Connect
		c.request.Arguments = c.site.arguments

		switch {
		case c.site.pod != nil:
			c.request.MayRestart = c.site.pod.HasStartedKafka()
			open := func(volumes *kube.CollectRequest) io.ReadCloser {
				c.request.Volumes = volumes
				return openInput(c.request, r.Plan, r.SeedDir)
			}
			toPods = append(toPods, c)
			tasks = append(tasks, kube.InstallTask(c.site.pod.Member, open, &c.output))
		case !c.site.isLocal():
			toHosts = append(toHosts, c)
			hostCalls = append(hostCalls, &source.HostCall{
				Address:    c.site.arguments[0].Name,
				Subcommand: kube.AgentCommand + " install",
				Input:      func() io.ReadCloser { return openInput(c.request, r.Plan, r.SeedDir) },
				Output:     &c.output,
			})
		default:
			c.response = r.local.handle(ctx, c.request)
		}
	}

	err := r.env.Opener.SSH.RunOnHosts(ctx, hostCalls)
	for i, c := range toHosts {
		c.decode(hostCalls[i].Err)
	}
	if len(tasks) > 0 {
		err = cmp.Or(err, r.env.Opener.Kubernetes.RunOnVolumes(ctx, tasks))
	}
	for i, c := range toPods {
		c.decode(tasks[i].Err)
	}
	return err
}
