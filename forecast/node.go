package forecast

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/metaprops"
)

type node struct {
	*config.Node
	Start
	situation *situation
	// ensemble holds the meta.properties files, clusterID the cluster ID that they agree on, and directories the path for each directory ID.
	ensemble    metaprops.Ensemble
	clusterID   string
	directories map[clusterid.ID]string
	directoryID *clusterid.ID // that of the disk with the metadata log; nil when it has none yet
	// log is the metadata log; nil when the node has none. logEnd is where it goes on after the start, and state what the node knows then.
	log    *metalog.Log
	logEnd metalog.OffsetAndEpoch
	state  *image.Image
	quorum *metalog.Quorum

	replicas map[string]replica
	offline  map[string]finding.Finding // the log directories that it takes for failed disks, each with the file that it cannot use

	opened map[string]func() (*remote.Stores, error) // the stores of each listener, which are read once: each password takes time

	unformatted bool // the node does not start because a directory is not formatted

	fate Fate
	says string
}

// ends reports that the node's process ends, with the message in its log. Only the first end counts: Kafka comes no further.
func (n *node) ends(f finding.Finding, kafka string) {
	if n.fate == Starts {
		n.fate, n.says = Refuses, kafka
		n.situation.find(f)
	}
}

func (n *node) waits(f finding.Finding) {
	if n.fate == Starts {
		n.fate = Waits
	}
	n.situation.find(f)
}

func (n *node) runs() bool { return n.fate != Refuses }

// startAlone goes through what Kafka does before it connects to anybody.
func (n *node) startAlone() error {
	if p := n.Verdict.Refusal; p != nil {
		n.ends(finding.Finding{
			Rule: cmp.Or(string(p.Code), "kafka-rejects"), Severity: finding.Error, Key: p.Key,
			Place: finding.Place{File: n.File, Line: p.Pos.Line, Column: p.Pos.Column}, Message: p.Message,
			Why: "Kafka will reject the configuration and exit before it reads any log directory.",
			Fix: cmp.Or(p.Hint, "Fix the errors reported by: kraftctl validate "+text.ShellQuote(n.File)),
		}, p.Message)
	}
	n.logDirectories()
	if err := n.metadataLog(); err != nil {
		return err
	}
	n.refusedLater()
	n.certificates()
	n.logins()
	return nil
}

// samePorts finds nodes that listen at one address: their disks are on this machine, and the second of them cannot open the port
// (kafka.network.DataPlaneAcceptor.openServerSocket).
func (s *situation) samePorts() {
	for i, n := range s.nodes {
		for _, first := range s.nodes[:i] {
			at := slices.IndexFunc(n.Listeners, first.binds)
			if at < 0 || !n.runs() || !first.runs() {
				continue
			}
			e := n.Listeners[at]
			n.ends(finding.Of("port-conflict", n.Place("listeners"), "%s and %s both listen on port %d", first.Title(), n.Title(), e.Port), failedToBind(e, portTaken))
		}
	}
}

// listen finds nodes that cannot open a port on this machine. When several start, they may be copies from machines with other addresses.
func (s *situation) listen() {
	for _, n := range s.nodes {
		for _, e := range slices.Concat(n.AdvertisedListeners, n.AdvertisedControllerListeners) {
			if e.Host == "" && n.OwnName != nil {
				f := cannotListen.At(n.Place("advertised.listeners", "listeners"), "%s advertises this machine's host name, which cannot be resolved", n.Title())
				f = f.WithEvidence(n.OwnName.Error())
				f.Why = "The node will exit with an UnknownHostException."
				f.Fix = "Add the host name to /etc/hosts, or set a resolvable host in advertised.listeners."
				n.ends(f, "java.net.UnknownHostException")
			}
		}
		for _, e := range n.Listeners {
			if n.Listen == nil || !n.runs() {
				break
			}
			err, why := n.Listen(e.Host, e.Port), ""
			f := cannotListen.At(n.Place("listeners"), "")
			f.Why = "The node will exit when it tries to bind the port."
			f.Fix = fmt.Sprintf("In listeners, use %s://:%d to bind to all interfaces. Put the address that "+
				"clients use in advertised.listeners.", e.Name, e.Port)
			unknown, isDNS := errors.AsType[*net.DNSError](err)
			local, isLocal := errors.AsType[OnlyHereError](err)
			switch {
			case err == nil:
				continue
			case isLocal:
				f.Message = fmt.Sprintf("listener %s on %s binds to %s, which resolves to loopback address %s", e.Name, n.Title(), e.Host, string(local))
				f.Why = "The node will start, but connections from other machines will be refused."
				if len(n.Voters)+len(n.BootstrapServers) < 2 {
					f.Severity = finding.Warning
				}
				s.find(f)
				continue
			case errors.Is(err, syscall.EADDRINUSE):
				why = portTaken
				f.Fix = fmt.Sprintf("Stop the process that is using port %d, or choose another port in listeners. "+
					"To find the process, run: ss -ltnp 'sport = :%[1]d'", e.Port)
			case errors.Is(err, syscall.EADDRNOTAVAIL):
				why = "Cannot assign requested address"
				f.Why = e.Host + " is not an address of this machine, so the node will exit at startup."
			case isDNS && unknown.IsNotFound:
				why = "Unresolved address"
				f.Why = "The host name " + e.Host + " cannot be resolved, so the node will exit at startup."
			}
			if why == "" || len(s.nodes) > 1 && why != portTaken {
				reason := err.Error()
				if why != "" {
					reason = fmt.Sprintf("this machine cannot bind to %s (%s), which is expected if %s runs on "+
						"another machine", e.Host, strings.ToLower(why), n.Title())
				}
				s.skip(fmt.Sprintf("whether %s can listen on %s:%d", n.Title(), e.Host, e.Port), reason)
				continue
			}
			f.Message = fmt.Sprintf("%s cannot listen on %s:%d: %s", n.Title(), e.Host, e.Port, strings.ToLower(why))
			n.ends(f, failedToBind(e, why))
		}
	}
}

// OnlyHereError is the loopback address that the name of a listener leads to, as Debian has it in /etc/hosts.
type OnlyHereError string

func (e OnlyHereError) Error() string { return string(e) + " is reachable only from this machine" }

const portTaken = "Address already in use"

func failedToBind(e config.Endpoint, why string) string {
	return fmt.Sprintf("Socket server failed to bind to %s: %s.", remote.Server(cmp.Or(e.Host, "0.0.0.0"), e.Port), why)
}

func (n *node) binds(e config.Endpoint) bool {
	return e.Port > 0 && slices.ContainsFunc(n.Listeners, func(o config.Endpoint) bool {
		return o.Port == e.Port && (strings.EqualFold(o.Host, e.Host) || config.IsWildcard(o.Host) || config.IsWildcard(e.Host))
	})
}

// logDirectories checks the meta.properties of all log directories, in the order of kafka.server.KafkaRaftServer.initializeLogDirs.
func (n *node) logDirectories() {
	if dirs := slices.Sorted(slices.Values(n.LogDirs)); release.Until(release.V4_1).Contains(n.situation.Release) && len(slices.Compact(slices.Clone(dirs))) < len(dirs) {
		f := finding.Of("log-dir-overlap", n.Place("log.dirs"), "log.dirs lists the same directory twice")
		f.Why = fmt.Sprintf("Kafka %s will fail to start.", n.situation.Release)
		f.Fix = "Remove the duplicate entry from log.dirs."
		n.ends(f, "Duplicate log directory found: "+strings.Join(n.LogDirs, ", "))
	}
	n.ensemble = metaprops.Load(n.Disk, slices.Sorted(slices.Values(n.Directories()))) // in Kafka's order (java.util.TreeSet)
	if len(n.ensemble.In(metaprops.Formatted)) == 0 && len(n.ensemble.In(metaprops.Unreadable)) == 0 {
		n.lacksFormat(n.MetadataLogDir, "No readable meta.properties files found.")
		return
	}
	for _, dir := range n.ensemble {
		for _, f := range Usable(n.Disk, dir.Path) {
			if f.Rule == diskFull.Slug {
				f.Severity = finding.Warning // the node starts
				n.situation.find(f)
				continue
			}
			if n.offline[dir.Path] = f; dir.Path == n.MetadataLogDir {
				n.ends(f, "Could not read file "+f.File)
			}
		}
	}
	n.directories = map[clusterid.ID]string{}
	for _, dir := range n.ensemble {
		if dir.State == metaprops.Formatted {
			n.identity(dir)
		}
	}
	for _, dir := range n.ensemble {
		stray := filepath.Join(dir.Path, metalog.PartitionDir)
		if _, err := n.Disk.Stat(stray); err == nil && dir.Path != n.MetadataLogDir && dir.State == metaprops.Formatted {
			f := metadataElsewhere.At(n.Place("metadata.log.dir", "log.dirs", "log.dir"), "the metadata log of %s is in directory %s, but Kafka expects it in %s",
				n.Title(), dir.Path, n.MetadataLogDir)
			f.Fix = fmt.Sprintf("Set metadata.log.dir=%s in %s.", dir.Path, n.File)
			n.ends(f, fmt.Sprintf("Found unexpected metadata location in data directory `%s` (the configured metadata directory is %s).", stray, n.MetadataLogDir))
		}
	}
	for _, dir := range n.ensemble {
		n.formatted(dir)
	}
}

// identity compares what a meta.properties says with the configuration and the other directories
// (org.apache.kafka.metadata.properties.MetaPropertiesEnsemble.verify).
func (n *node) identity(dir metaprops.Directory) {
	file, p := metaprops.FileIn(dir.Path), dir.Properties
	place := finding.Place{File: file}
	if !p.NoClusterID {
		if n.clusterID == "" {
			n.clusterID = p.ClusterID
		} else if n.clusterID != p.ClusterID {
			f := finding.Of("cluster-id-differs", place, "the log directories of %s have different cluster IDs", n.Title())
			n.ends(f.WithEvidence(fmt.Sprintf("%s has cluster ID %s, but another log directory has %s", dir.Path, p.ClusterID, n.clusterID)),
				fmt.Sprintf("Invalid cluster.id in: %s. Expected %s, but read %s", file, n.clusterID, p.ClusterID))
		}
	}
	if !p.NoNodeID && p.NodeID != n.NodeID {
		n.ends(finding.Of("meta-node-id-differs", place, "the log directory belongs to node %d, but %s has node.id=%d", p.NodeID, n.File, n.NodeID),
			fmt.Sprintf("Stored node id %d doesn't match previous node id %d in %s.", p.NodeID, n.NodeID, file))
	}
	if p.DirectoryID == nil {
		return
	}
	id := *p.DirectoryID
	if other := n.directories[id]; other != "" && release.Since(release.V3_7).Contains(n.situation.Release) {
		n.ends(finding.Of("directory-id-duplicate", place, "directory.id=%s is also used by %s", id, other),
			fmt.Sprintf("Duplicate directory ID %s found. It was the ID of %s, but also of %s", id, dir.Path, other))
	}
	if n.directories[id] = dir.Path; dir.Path == n.MetadataLogDir {
		n.directoryID = &id
	}
}

// formatted checks that a directory can be used. One whose file cannot be read counts as a failed disk, which a broker does without.
func (n *node) formatted(dir metaprops.Directory) {
	place := finding.Place{File: metaprops.FileIn(dir.Path)}
	switch {
	case dir.State == metaprops.Empty:
		n.lacksFormat(dir.Path, fmt.Sprintf("No `meta.properties` found in %s (have you run `kafka-storage.sh` to format the directory?)", dir.Path))
	case dir.State == metaprops.Unreadable && dir.Path == n.MetadataLogDir:
		n.ends(n.damagedMeta(place, "cannot read meta.properties").WithEvidence(dir.Err.Error()), fmt.Sprintf("Error while reading meta.properties file %s", place.File))
	case dir.State == metaprops.Unreadable:
		f := n.damagedMeta(place, "cannot read meta.properties").WithEvidence(dir.Err.Error())
		f.Severity, f.Why = finding.Warning, "Kafka will treat the log directory as failed and start without its replicas."
		n.situation.find(f)
	case dir.Properties.NoNodeID:
		n.ends(n.damagedMeta(place, "meta.properties has no node ID"), "Error: node ID not found in "+dir.Path)
	case dir.Properties.NoClusterID:
		n.ends(n.damagedMeta(place, "meta.properties has no cluster ID"), "Error: cluster ID not found in "+dir.Path)
	}
}

func (n *node) damagedMeta(place finding.Place, message string) finding.Finding {
	f := metaDamaged.At(place, "%s", message)
	f.Fix = n.rewrite(place.File)
	return f
}

// rewrite returns how to go on with a meta.properties that cannot be used.
func (n *node) rewrite(file string) string {
	return "Rename meta.properties and recreate it (existing data is kept): " + text.Aside(file) + " && " + n.ensure()
}

// lacksFormat reports that the node ends because of a directory without meta.properties, with the message in its log.
func (n *node) lacksFormat(dir, kafka string) {
	what := "the log directory is empty; the disk is not mounted or not formatted yet"
	fix := "Mount the disk. If the node or the disk is new, format it: " + n.ensure()
	entries, err := n.Disk.ReadDir(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		what = "the log directory does not exist; the disk is not mounted or the path has changed"
		fix = "Mount the disk, or correct the path in the configuration file. " +
			"If the node or the disk is new, format it: " + n.ensure()
	case err != nil:
		what, fix = err.Error(), fsx.PermissionHint
	case slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.IsDir() && e.Name() != "lost+found" }):
		what, fix = "the log directory contains data but no meta.properties", "Recreate meta.properties (existing data is kept): "+n.ensure()
	}
	f := notFormatted.At(finding.Place{File: dir}, "%s", what)
	f.Fix, n.unformatted = fix, n.unformatted || n.fate == Starts
	n.ends(f, kafka)
}

// ensure returns the command that formats what is not formatted yet, for the cluster that the other directories or the controllers name.
func (n *node) ensure() string {
	command := fmt.Sprintf("kraftctl ensure %s -t auto --kafka-version %s", text.ShellQuote(n.File), n.situation.Release)
	if n.IsController() && len(n.Voters) == 0 {
		command += " --no-initial-controllers"
	}
	return command
}
