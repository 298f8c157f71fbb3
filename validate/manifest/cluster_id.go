package manifest

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate/manifest/shell"
)

// ClusterIDEmpty is the rule about containers that format their storage with an empty cluster ID.
const ClusterIDEmpty = "cluster-id-empty"

// checkEmptyClusterID reports a Confluent container that starts without a cluster ID.
//
// The Dockerfile of cp-kafka defines CLUSTER_ID as empty. Up to Confluent Platform 8.0, the
// start script runs "dub ensure", which rejects an empty variable. Since 8.1 (Kafka 4.1) it
// runs "ub ensure", which only tests whether the variable exists.
//
// Source: confluentinc/kafka-images, tags v8.0.4 and v8.1.0.
func (c *container) checkEmptyClusterID() {
	if !c.isReleaseCertain || !slices.Contains(c.family.mayBeEmpty, "CLUSTER_ID") {
		return
	}
	if isKRaft(c.env) && !c.env.isSet("CLUSTER_ID") {
		c.addFault(ClusterIDEmpty, "CLUSTER_ID", c.place, "CLUSTER_ID is not set, so the cluster ID will be empty", "")
	}
}

// checkGeneratedClusterID reports a container that starts only once, because its image does not
// find the generated cluster ID again and tries to format the disk with another ID.
func (c *container) checkGeneratedClusterID() {
	variable := c.MissingClusterIDVariable
	searched := c.family.clusterIDDir
	if variable == "" || searched == "" || c.hasCustomScript || !c.persistsData() || c.hasUnknownDirs() {
		return
	}
	for dir := range c.Storage {
		if path.Clean(dir) == searched {
			return
		}
	}

	c.Faults = append(c.Faults, finding.Finding{
		Rule:    ContainerExits,
		Key:     variable,
		Place:   c.place,
		Message: "the container will exit at its second start because " + variable + " is not set",
		Why:     "The image looks for an existing cluster ID only in " + searched + ", and otherwise generates one.",
		Fix: finding.Fixf("Set %s to the cluster ID in the node's meta.properties. For a new cluster, generate "+
			"the ID with kraftctl random-uuid.", variable),
	})
}

// isStorageFormat reports whether a command is "kafka-storage format".
func isStorageFormat(args []string) bool {
	return len(args) > 1 && strings.TrimSuffix(path.Base(args[0]), ".sh") == "kafka-storage" && args[1] == "format"
}

// readScriptClusterID records the cluster ID with which the container's command or an init
// container formats the storage, if the manifest shows it.
func (c *container) readScriptClusterID(r *Result) {
	formatters := []container{*c}
	if c.pod != nil {
		for _, spec := range c.pod.spec.list("initContainers") {
			formatters = append(formatters, c.pod.newContainer(spec, c.Name))
		}
	}

	for _, formatter := range formatters {
		if !strings.Contains(formatter.commandLine(), "kafka-storage") {
			continue
		}
		cmd := formatter.interpret(r, isStorageFormat)
		if len(cmd.starts) == 0 {
			continue
		}

		args := cmd.starts[0].Args
		id := cmp.Or(flagValue(args, "--cluster-id"), flagValue(args, "-t"))
		if id == "" || !shell.IsKnown(id) || hasPlaceholder(id) {
			continue
		}

		c.ScriptClusterID = id
		c.ScriptClusterIDPlace = formatter.place
		if variable, found := sliceutil.Find(formatter.env, func(s setting) bool { return s.value == id }); found {
			c.ScriptClusterIDPlace = variable.place
		} else if c.pod != nil {
			c.ScriptClusterIDPlace = c.pod.placeOf(id, cmd.sources, formatter.place)
		}
	}
}
