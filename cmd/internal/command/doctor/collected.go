package doctor

import (
	"os"
	"path/filepath"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/kube"
	"github.com/kraftctl/kraftctl/collect"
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
func openCollected(app *cli.App, args []string) (*collectedNodes, []string, error) {
	if err := app.FetchHosts(args); err != nil {
		return nil, nil, err
	}

	collected := &collectedNodes{}
	var others []string
	for _, arg := range args {
		if err := app.HostError(arg); err != nil {
			if kube.IsAddress(arg) && app.IsEmptyPod(arg) {
				continue // there is nothing to check, and the pod's finding mentions the empty volume
			}
			reason := collect.ReasonOf(collect.NotAvailable, err)
			collected.unusable = append(collected.unusable, collect.UnusableInput{Name: arg, Reason: reason})
			continue
		}

		// The error is ignored because a file that is not an archive may be a compressed
		// server log. The caller reports the files that are neither.
		var target *cli.Target
		if cli.IsHost(arg) || mayBeArchive(arg) {
			target, _ = cli.OpenCollection(app, arg)
		}
		if target == nil {
			others = append(others, arg)
			continue
		}

		collected.targets = append(collected.targets, target)
		if len(target.Logs) > 0 {
			collected.withLogs = append(collected.withLogs, arg)
		}
	}
	return collected, others, nil
}

// mayBeArchive reports whether path is worth opening as an archive. It excludes pipes,
// which can be read only once, and files that are named like a configuration or a server
// log.
func mayBeArchive(path string) bool {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	extension := filepath.Ext(path)
	return extension != ".properties" && extension != ".log"
}

// isEmpty reports whether there are no collections, not even unusable ones.
func (c *collectedNodes) isEmpty() bool {
	return len(c.targets) == 0 && len(c.unusable) == 0
}
