package doctor

import (
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/source"
)

// collectedNodes holds the arguments that refer to collections. A collection is the state of
// one node's disks, from an archive of 'kraftctl collect' or fetched from a host or pod.
type collectedNodes struct {
	// targets are the collections that were opened.
	targets []*cli.Target

	// withLogs are the arguments whose collections contain a metadata log, and can
	// therefore also be examined like a log directory.
	withLogs []string

	// unusable has an entry for each host that could not be collected.
	unusable []collect.UnusableInput
}

// openCollected fetches the hosts and opens the collections among args. The second result
// lists the arguments that are not collections.
func openCollected(app *cli.App, args []string) (*collectedNodes, []source.Argument, error) {
	if err := app.FetchHosts(args); err != nil {
		return nil, nil, err
	}

	collected := &collectedNodes{}
	var others []source.Argument
	for _, argument := range source.Classify(args) {
		arg := argument.Name
		if err := app.HostError(arg); err != nil {
			if source.IsKubernetes(arg) && app.IsEmptyPod(arg) {
				continue // there is nothing to check, and the pod's finding mentions the empty volume
			}
			reason := collect.ReasonOf(collect.NotAvailable, err)
			collected.unusable = append(collected.unusable, collect.UnusableInput{Name: arg, Reason: reason})
			continue
		}

		// The error is ignored because a file that is not an archive may be a compressed
		// server log. The caller reports the files that are neither.
		var target *cli.Target
		if source.IsHost(arg) || argument.Kind == source.Binary {
			target, _ = cli.OpenCollection(app, arg)
		}
		if target == nil {
			others = append(others, argument)
			continue
		}

		collected.targets = append(collected.targets, target)
		if len(target.Logs) > 0 {
			collected.withLogs = append(collected.withLogs, arg)
		}
	}
	return collected, others, nil
}

// isEmpty reports whether there are no collections, not even unusable ones.
func (c *collectedNodes) isEmpty() bool {
	return len(c.targets) == 0 && len(c.unusable) == 0
}
