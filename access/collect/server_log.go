package collect

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/inspect/explain"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// loggedNodeID matches the prefix with which a node logs, such as "[BrokerServer id=12]"
// or "[SocketServer listenerType=BROKER, nodeId=12]".
var loggedNodeID = text.LazyRegexp(`\[\w+ (?:\w+=\w+, )?(?:id|nodeId)=(\d+)\]`)

// nodeIDGroup is the submatch of loggedNodeID that holds the ID.
const nodeIDGroup = 1

// authorOf returns the ID of the node that wrote a log. It returns false if the log has no
// node ID, or combines the output of several nodes.
func authorOf(log *source.ServerLog) (string, bool) {
	tail, _ := log.Tail() // a read error is reported with the errors of the log
	matches := loggedNodeID().FindAllStringSubmatch(tail, -1)

	// A node that repeats an error in a loop can fill the tail with lines that have no ID.
	if len(matches) == 0 {
		head, _ := log.Head() // without it, the log merely stays unattributed
		matches = loggedNodeID().FindAllStringSubmatch(head, -1)
	}

	id := ""
	for _, match := range matches {
		if id != "" && match[nodeIDGroup] != id {
			return "", false
		}
		id = match[nodeIDGroup]
	}
	return id, id != ""
}

// attributeLogs assigns to each node that is not ready the first log with its node ID, and
// returns the remaining logs.
//
// A ready node gets a log only if it is known to write to that file, or if they are the only node
// and the only log. The errors in a ready node's log are only informational.
func attributeLogs(logs []*source.ServerLog, nodes []*online.Node) []*source.ServerLog {
	assign := func(log *source.ServerLog, node *online.Node) {
		node.Log = log
		node.IsLogArgument = true
	}

	// The ID in the log may be the reason why the node is not ready.
	if len(nodes) == 1 && len(logs) == 1 {
		id, found := authorOf(logs[0])
		if !nodes[0].Ready || !found || id == strconv.Itoa(int(nodes[0].Settings().NodeID)) {
			assign(logs[0], nodes[0])
			return nil
		}
	}

	nodesByID := map[string][]*online.Node{}
	for _, node := range nodes {
		id := strconv.Itoa(int(node.Settings().NodeID))
		nodesByID[id] = append(nodesByID[id], node)
	}

	// A file such as controller.log has the node's ID too, but shows neither its start nor its end.
	isMain := (*source.ServerLog).IsMainLog
	logs = slices.Concat(sliceutil.Filter(logs, isMain), sliceutil.Reject(logs, isMain))

	var remaining []*source.ServerLog
	for _, log := range logs {
		isWriter := func(node *online.Node) bool { return node.Log != nil && node.Log.IsSameFile(log) }
		if writer, found := sliceutil.Find(nodes, isWriter); found && writer.Ready {
			assign(log, writer) // the report then uses the user's name for the file
			continue
		}

		id, found := authorOf(log)
		owners := nodesByID[id]
		hasSingleOwner := found && len(owners) == 1
		if !hasSingleOwner || owners[0].Ready {
			remaining = append(remaining, log)
			continue
		}
		assign(log, owners[0])
		delete(nodesByID, id)
	}
	return remaining
}

// findServerLog returns the log of the node with the given configuration file and ID, or nil.
func findServerLog(file *source.ConfigFile, nodeID int32) *source.ServerLog {
	log := file.FindServerLog()
	if log == nil || file.Process != nil {
		return log
	}

	// Several nodes can share an installation. A read error is reported later.
	tail, _ := log.Tail()
	match := loggedNodeID().FindStringSubmatch(tail)
	if match != nil && match[nodeIDGroup] != strconv.Itoa(int(nodeID)) {
		return nil
	}
	return log
}

// findErrors returns [facts.ServerLog.Errors], with the secrets of all configured nodes redacted.
func (c *collector) findErrors(log *source.ServerLog) facts.Fact[[]facts.LogError] {
	return facts.Gather(func() ([]facts.LogError, error) {
		if _, err := log.Tail(); err != nil {
			return nil, err
		}
		return findLogErrors(log.Parsed(), c.allSettings()), nil
	})
}

// findRecurring returns [facts.ServerLog.Recurring], with the secrets of all configured nodes redacted.
// idle is the time since the log was last written, or 0 if the log may be a copy.
func (c *collector) findRecurring(log *source.ServerLog, idle time.Duration) facts.Fact[[]facts.LogError] {
	return facts.Gather(func() ([]facts.LogError, error) {
		if _, err := log.Tail(); err != nil {
			return nil, err
		}

		var recurring []facts.LogError
		for _, recurrence := range explain.ReadRecurrences(log.Parsed(), idle, kafka.ClientID) {
			entry := newLogError(recurrence.Blame, c.allSettings())
			entry.Count = recurrence.Count
			entry.Seconds = int(recurrence.Period.Seconds())
			recurring = append(recurring, entry)
		}
		for _, fault := range explain.ReadLastingFaults(log.Parsed(), idle, kafka.ClientID) {
			entry := newLogError(fault, c.allSettings())
			if !slices.ContainsFunc(recurring, entry.IsSameMessage) {
				recurring = append(recurring, entry)
			}
		}
		return recurring, nil
	})
}

// newServerLog returns the facts about a log, except its errors. idle is as for findRecurring.
func (c *collector) newServerLog(log *source.ServerLog, idle time.Duration) *facts.ServerLog {
	newest, _ := log.FileTail() // Recurring has the error

	// The node may have run again since a rotated file ended.
	shutDownAt := ""
	if !log.IsRotated() {
		shutDownAt = explain.ShutdownTime(log.Parsed())
	}
	return &facts.ServerLog{
		Path:           log.Path,
		IsCut:          log.IsCut(),
		Recurring:      c.findRecurring(log, idle),
		ShutDownAt:     shutDownAt,
		LastEntries:    findLastEntries(newest, c.allSettings()),
		NeighborErrors: findNeighborErrors(log, c.allSettings()),
	}
}

// findLastEntries returns [facts.ServerLog.LastEntries], without the secrets of nodes.
func findLastEntries(log string, nodes []*config.Node) []string {
	const count = 3
	entries := explain.LastEntries(log, count, kafka.ClientID)
	return sliceutil.Map(entries, func(entry string) string { return redact(entry, nodes) })
}

// findNeighborErrors returns [facts.ServerLog.NeighborErrors], without the secrets of nodes.
func findNeighborErrors(log *source.ServerLog, nodes []*config.Node) map[string]string {
	lastErrors := map[string]string{}
	for _, neighbor := range slices.Concat(log.StateLogs(), log.Companions()) {
		tail, _ := neighbor.Tail() // the quotes are only hints, so an unreadable file is left out
		if quote := explain.LastError(tail, kafka.ClientID); quote != "" {
			lastErrors[neighbor.Path] = redact(quote, nodes)
		}
	}
	return lastErrors
}

// allSettings returns the configurations of all configured nodes and pods.
func (c *collector) allSettings() []*config.Node {
	settings := sliceutil.Map(c.nodes, (*online.Node).Settings)
	for _, pod := range c.set.Pods {
		if pod.Settings != nil {
			settings = append(settings, pod.Settings)
		}
	}
	return settings
}

// newLogError converts an explained entry, and removes the secrets of nodes from it.
func newLogError(logged explain.Blame, nodes []*config.Node) facts.LogError {
	entry := facts.LogError{
		Source:   logged.Source,
		Message:  redact(logged.Quote, nodes),
		Exit:     redact(logged.Exit, nodes),
		Time:     logged.Time(),
		Harmless: logged.Harmless,
		NonFatal: !logged.Fatal,

		IsAboutPeer:     logged.IsAboutPeer(),
		PeerID:          logged.PeerID(),
		IsRefusedClient: logged.IsRefusedClient(),
		IsSymptom:       logged.IsSymptom,
		Storage:         (*facts.StorageFault)(logged.StorageFault()),
	}
	if logged.Known != nil {
		entry.Headline, entry.Details = logged.Known.Summarize(entry.Message)
		entry.Cause = logged.Known.Cause
		entry.Fix = logged.Known.Fix
		entry.LacksReplicas = logged.Known.LacksReplicas
	}
	return entry
}

// findLogErrors returns the most significant errors in a log, without the secrets of nodes.
func findLogErrors(log explain.Log, nodes []*config.Node) []facts.LogError {
	// A controller that has no metadata yet logs errors about kraftctl's own requests. The
	// client ID excludes those errors.
	loggedErrors := explain.Blames(log, kafka.ClientID)

	var fatal, nonFatal []facts.LogError
	for _, logged := range loggedErrors {
		entry := newLogError(logged, nodes)
		if logged.Fatal {
			fatal = append(fatal, entry)
		} else {
			nonFatal = append(nonFatal, entry)
		}
	}

	// Fatal errors come first. In a combined log, the errors of running nodes are often
	// caused by a node that stopped.
	return append(fatal, nonFatal...)
}

// redact removes the secrets of all nodes from a message, and anything else that looks
// like a secret. Kafka does not log secrets, but plugins may.
func redact(message string, nodes []*config.Node) string {
	// Shorter values are likely to occur by chance.
	const minSecretLength = 6

	var secrets []string
	for _, node := range nodes {
		for _, entry := range node.Props.EffectiveEntries() {
			value, ok := node.Text(entry.Key)
			if ok && release.Sensitive(entry.Key) {
				secrets = append(secrets, value)
			}
			secrets = append(secrets, release.FindSecrets(value)...)
		}
	}

	for _, secret := range secrets {
		if len(secret) >= minSecretLength {
			message = strings.ReplaceAll(message, secret, release.Redacted)
		}
	}
	return release.HideSecrets(message)
}
