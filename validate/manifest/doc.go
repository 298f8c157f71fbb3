// Package manifest finds Kafka nodes in YAML and JSON files: services of Compose files, containers of Kubernetes workloads,
// server.properties texts in ConfigMaps, the Kafka and KafkaNodePool resources of Strimzi, and what docker inspect prints.
//
//	YAML → documents → containers with their variables → the properties the image would write → Node
//
// A Node holds the text a Kafka process in that container would read, and for each of its lines the place in the YAML
// file (or env_file) it comes from. What cannot be known from the files, such as the value of a Secret, is never guessed:
// the node is left out, and the Result says why.
//
// The rules of the images are those of their start scripts: KafkaDockerWrapper of apache/kafka (KIP-975), the templates of
// confluentinc/kafka-images, libkafka.sh of bitnami/containers. Interpolation is that of the Compose specification.
package manifest

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Node is the configuration of one Kafka process.
type Node struct {
	// Name distinguishes it from the others of its file, such as "kafka-1" or "StatefulSet/kafka[2]".
	Name    string
	Text    []byte              // what its server.properties would hold, one property to a line, under a comment that names the node
	Lines   []finding.Place     // has a Place for each line of Text
	Origins map[string][]string // the lines of all files that were read with its own, for the comments in them
	Image   string              // the container image, or the version of a Strimzi resource; empty when the file does not say
	Release *release.Release    // the Kafka release of the image; nil when its tag does not say one we know
	Patch   release.Patch       // the patch number in the tag or version, if it has one
	// ClusterID is the ID its storage is formatted with, and ClusterIDPlace where that is said; empty when the file does
	// not say.
	ClusterID      string
	ClusterIDPlace finding.Place
	OwnCluster     bool   // no ID is given, and the image makes one for this node alone
	Profile        string // the Compose profile that has to be chosen for the node to start; empty when it always does
	JavaOptions    string // what its variables give to Java
	Prefix         string // what the variables for properties begin with, such as KAFKA_; empty where there are none
	// Faults are what is wrong with the container rather than with the properties, for rules of package validate to report. Their Key is a
	// variable or a field. A Severity above that of the rule replaces it.
	Faults   []finding.Finding
	Hopeless bool // Kafka never gets to read the properties, so that nothing else about them matters
	// Resolved are values that come from the environment, each with its reference: what is shown to people should be the latter.
	Resolved   map[string]string
	Unknown    []string          // the keys whose values are not in the files
	Extensions []string          // what keys begin with that the image reads besides Kafka's
	Storage    map[string]Volume // says where each of the node's data directories is kept
	Probed     []int             // the ports that have to answer before it counts as ready or healthy
	// After are the nodes and other services that have to be healthy before it starts, each with where that is said.
	After   map[string]finding.Place
	Network Network // how others reach it
	InPod   bool    // Kubernetes runs it
	// Ordered is where a StatefulSet says that it makes each pod only when the one before is ready; the zero Place when it makes all at once.
	Ordered finding.Place
	// Routes say what the hosts of the voters lead to in Kubernetes, as far as the files have it. The hosts are in lower case and have no dot at the end.
	Routes map[string]Route

	// Group separates the clusters of a CI file or a script, such as those of different jobs.
	// It is empty for other files.
	Group string
	// MayHavePeers is true if other commands or scripts may start more nodes of the cluster.
	MayHavePeers bool

	// Assumptions are the guesses on which the configuration rests.
	Assumptions []Assumption

	secrets []string // values that no excerpt may show, besides those of secret keys
}

func (n *Node) fault(rule, key string, at finding.Place, message, fix string) {
	n.Faults = append(n.Faults, finding.Finding{Rule: rule, Key: key, Place: at, Message: message, Fix: fix})
}

// The rules that faults belong to.
const (
	ContainerExits   = "container-exits"    // about containers that exit before they start Kafka
	ZooKeeperGone    = "zookeeper-gone"     // about images of Kafka 4 that are configured for ZooKeeper
	ImageGone        = "image-gone"         // about images that can no longer be pulled
	BindMountOwner   = "bind-mount-owner"   // about directories of the machine that the user of the image cannot write to
	DataNotOnVolume  = "data-not-on-volume" // about volumes that Kafka does not write to
	YAMLKeyRepeated  = "yaml-key-repeated"  // about keys that a mapping has twice
	HeapTooLarge     = "heap-too-large"     // about heaps that are larger than the memory of the container
	NeverReady       = "pods-never-ready"   // about health checks that cannot succeed
	ClusterIDRefused = "cluster-id-refused" // about cluster IDs that kafka-storage does not take
)

// File is a file to read.
type File struct {
	Name string
	Data []byte
}

// Surroundings are what files may refer to.
type Surroundings struct {
	// Env looks up a variable of the environment; nil finds none.
	Env      func(name string) (string, bool)
	ReadFile func(path string) ([]byte, error) // reads a file named by an env_file, a volume or extends; nil finds none
	// Kustomizations are the paths of kustomization files that may patch the files, to be read with ReadFile.
	Kustomizations []string
	// Owner is the user ID that a directory belongs to; -1 when there is no such directory. Nil knows none.
	Owner func(path string) (uid int, known bool)
}

// Result is what one file holds. A file that has nothing to do with Kafka holds nothing.
type Result struct {
	File  string
	Data  []byte
	Nodes []Node
	// LeftOut are the nodes that could not be checked, and Unknown the settings of others whose values are not in the files.
	LeftOut, Unknown []finding.Skipped
	Scattered        bool     // parts of a cluster stand in other files, so that there may be more elsewhere
	Unread           []string // resources of operators that are not read, such as "Kafka of platform.confluent.io"

	Mounted []Mounted // the nodes that are configured by a file of the host
	Merged  bool      // the file was read as a part of another file's nodes

	// Notes say what was assumed.
	Notes    []string
	Template bool  // the file is a template of YAML (Helm, Jinja), which has to be rendered first
	Err      error // says that the file is no YAML, or too large or too deep to be read

	// PatchOf is the kustomization file that uses this file as a patch; empty for other files.
	PatchOf string

	parsed     *document // nil for a file that was not read
	scriptWork int       // the work spent on the commands of its containers
}

// IsYAML says by its name whether a file may be for Read.
func IsYAML(name string) bool {
	return slices.Contains([]string{".yml", ".yaml"}, strings.ToLower(filepath.Ext(name))) ||
		filepath.Base(name) == "Kustomization"
}

// IsScript reports by its name whether a file is a shell script. Read accepts those too.
func IsScript(name string) bool {
	return slices.Contains([]string{".sh", ".bash"}, strings.ToLower(filepath.Ext(name)))
}

// marks are texts that only a file about Kafka nodes, or Kafka's clients, has.
var marks = []string{"KAFKA_", "kafka.strimzi.io", "process.roles"}

// Certain reports whether a file is about Kafka beyond doubt, so that it is worth a word when it is broken.
func Certain(data []byte) bool {
	return slices.ContainsFunc(marks, func(mark string) bool { return bytes.Contains(data, []byte(mark)) })
}

// Mentions reports whether a file may hold a Kafka node: a quick look that spares the parsing of most files.
func Mentions(data []byte) bool {
	return bytes.Contains(data, []byte("kafka")) || bytes.Contains(data, []byte(confluentLocal)) || Certain(data)
}

// manifestStart is how JSON begins, or a line that only a manifest has.
var manifestStart = text.LazyRegexp(`^\s*[{\[]|(?m:^(?:apiVersion:|services:|%YAML))`)

// LooksLikeYAML distinguishes a manifest from a properties file when there is no name to go by.
func LooksLikeYAML(data []byte) bool { return manifestStart().Match(data) }

// tree is the files that are read together.
type tree struct {
	around    Surroundings
	lines     map[string][]string // those of the files read so far
	resolved  map[string]string   // the values of variables of the environment, each with its reference
	used      map[*node]bool      // the texts in ConfigMaps that a container was found to read
	resources []resource          // those of all Kubernetes manifests
	services  []resource          // the Services among resources, which every container searches
}

// Read finds the Kafka nodes of files that lie together: a resource may refer to one of another file, and a Compose file is
// merged with its override. The results are in the order of the files.
func Read(files []File, around Surroundings) []Result {
	t := &tree{around: around, lines: map[string][]string{}, resolved: map[string]string{}, used: map[*node]bool{}}
	results := make([]Result, len(files))
	overlays := readOverlays(files, around)
	for i, f := range files {
		r := &results[i]
		r.File, r.Data = f.Name, f.Data
		if !Mentions(f.Data) || overlays.leaveOutPatch(r) {
			continue
		}
		if IsScript(f.Name) {
			t.shellScript(r)
			continue
		}
		d, err := parse(f.Name, f.Data)
		if r.Template = (err != nil || d.holes) && (bytes.Contains(f.Data, []byte("{{")) || bytes.Contains(f.Data, []byte("{%"))); r.Template {
			continue
		}
		if r.Err = err; err == nil {
			r.parsed, t.lines[f.Name] = d, d.lines
			t.collect(r)
		}
	}
	t.compose(results)
	t.pipelines(results)
	for _, res := range t.resources {
		res.read()
	}
	for _, res := range t.resources {
		if res.text("kind") == "ConfigMap" {
			res.configMap() // that no container was found to mount
		}
	}
	overlays.markPatchedNodes(results)
	for i := range results {
		r := &results[i]
		if r.Err != nil {
			*r = Result{File: r.File, Data: r.Data, Err: r.Err}
		}
		for j := range r.Nodes {
			r.Nodes[j].mask()
			r.Nodes[j].Origins = t.lines
		}
		r.reportDuplicateKeys(overlays)
	}
	return results
}

func (r *Result) leaveOut(name, format string, args ...any) {
	r.LeftOut = append(r.LeftOut, finding.Skipped{File: r.File, What: name, Because: fmt.Sprintf(format, args...)})
}

func (r *Result) note(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(r.Notes, text) {
		r.Notes = append(r.Notes, text)
	}
}

// mark is how scripts, templates and operators mark what they fill in. Python's format fills in names in braces.
var mark = text.LazyRegexp(`\$\{|\$\(|\{\{|@@|<%|__|\{[A-Za-z_][\w.]*\}`)

// Hole returns the mark in a value of something to be filled in; empty when there is none.
func Hole(value string) string { return mark().FindString(value) }
