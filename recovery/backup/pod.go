package backup

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source/kube"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// RequestForPod decides which directories to back up: those in the node's configuration if
// it is plausible, and otherwise those that a search of the volumes finds.
func RequestForPod(received *kube.CollectRequest) (Request, error) {
	// An agent that is older than its caller may not know the caller's version.
	version, err := release.Parse(received.KafkaVersion)
	if err != nil {
		version = release.Newest()
	}

	disk := fsx.Mounted{Mounts: received.Mounts}
	assumption := fmt.Sprintf("the node runs Kafka %s; pass --kafka-version if it does not", version)
	request := Request{Disk: disk, Version: facts.Assume(version, assumption)}

	search := FindLogDirectories(disk, received.SearchRoots)
	found := search.Directories

	// The configuration was derived from the pod's specification, but an unfamiliar image
	// may use other directories. It is therefore ignored if the volumes contain log
	// directories and it lists none of them.
	if received.Config != "" {
		options := config.Options{File: received.ConfigName, Release: version, Disk: disk}
		parsed := facts.ParseConfig([]byte(received.Config), options)
		if len(found) == 0 || listsAnyDirectory(parsed.Node, found, disk) {
			request.Config = parsed
			return request, nil
		}
	}

	switch {
	case len(found) > 0:
		request.Directories = found
		return request, nil
	case search.MayHaveOtherData:
		return request, fault.New(fault.Usage, "", "no formatted log directory was found in %s",
			strings.Join(received.SearchRoots, ", "))
	default:
		return request, kube.ErrEmptyVolume
	}
}

// listsAnyDirectory reports whether any of dirs is one of the log directories of node.
func listsAnyDirectory(node *config.Node, dirs []string, disk fsx.FS) bool {
	for _, dir := range dirs {
		isSame := func(configured string) bool { return fsx.Same(disk, dir, configured) }
		if slices.ContainsFunc(node.Directories(), isSame) {
			return true
		}
	}
	return false
}
