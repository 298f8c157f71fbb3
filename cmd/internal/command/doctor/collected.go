package doctor

import (
	"os"
	"path/filepath"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/kube"
	"github.com/kraftctl/kraftctl/collect"
)

// collectedNodes are the arguments that are archives of kraftctl collect, or on other hosts.
type collectedNodes struct {
	targets []*cli.Target

	// withLogs are the arguments that can also be examined like a log directory.
	withLogs []string

	// unusable has an entry for each host that could not be collected.
	unusable []collect.UnusableInput
}

// openCollected fetches the hosts and opens the collections among args. It also returns the
// other arguments.
func openCollected(app *cli.App, args []string) (*collectedNodes, []string, error) {
	if err := app.FetchHosts(args); err != nil {
		return nil, nil, err
	}

	collected := &collectedNodes{}
	var others []string
	for _, arg := range args {
		if kube.IsAddress(arg) && app.HostError(arg) != nil && app.IsEmptyPod(arg) {
			continue // there is nothing to check, and the pod's finding mentions the empty volume
		}
		if err := app.HostError(arg); err != nil {
			reason := collect.ReasonOf(collect.NotAvailable, err)
			collected.unusable = append(collected.unusable, collect.UnusableInput{Name: arg, Reason: reason})
			continue
		}

		// A file that cannot be opened as an archive may be a compressed server log. If it
		// is not, the error is reported together with those of other files.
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
	extension := filepath.Ext(path)
	return err == nil && info.Mode().IsRegular() && extension != ".properties" && extension != ".log"
}

func (c *collectedNodes) isEmpty() bool {
	return len(c.targets)+len(c.unusable) == 0
}
