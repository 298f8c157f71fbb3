package collect

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/explain"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/source"
)

// ServerLog is the application log of one or more Kafka servers.
type ServerLog struct {
	Path string `json:"path"`

	// Errors are the most significant errors since the last start. For a ready node, they
	// are collected only by [Result.LookAgain].
	Errors Fact[[]LogError] `json:"errors,omitzero"`

	// Recurring are the messages that the nodes keep logging, whether or not they are ready,
	// and those whose effect lasts.
	Recurring Fact[[]LogError] `json:"recurring,omitzero"`

	// ShutDownAt is the time, as logged, of the requested shutdown with which the log ends, if any.
	ShutDownAt string `json:"shutDownAt,omitempty"`

	// PredatesConfig is true if the node's configuration file was changed after the log's last entry.
	PredatesConfig bool `json:"predatesConfig,omitempty"`

	// Companions are the node's other log files, such as kafka-authorizer.log. They have no Errors.
	Companions []*ServerLog `json:"companions,omitempty"`

	// LastEntries quote the end of the log, oldest first. Secrets are redacted.
	LastEntries []string `json:"lastEntries,omitempty"`
	// NeighborErrors has the last error of each log file next to this one, by path. Secrets are redacted.
	NeighborErrors map[string]string `json:"neighborErrors,omitempty"`
}

// LogError is an error in a server log, or a message that recurs there.
type LogError struct {
	// Source names the container, if the log combines the output of several.
	Source string `json:"source,omitempty"`
	// Message is the logged line and its exception. Secrets are redacted.
	Message string `json:"message"`
	// Time is the timestamp of the message as logged, if it has one.
	Time string `json:"time,omitempty"`
	// Exit is the error with which the node exited, if Message is a warning that explains it.
	Exit string `json:"exit,omitempty"`

	// Count is the number of occurrences of a recurring message, and Seconds is the time from
	// the first to the last. Both are 0 in [ServerLog.Errors], and for a message that
	// matters because its effect lasts.
	Count   int `json:"count,omitempty"`
	Seconds int `json:"seconds,omitempty"`

	// Headline, Details, Cause and Fix are empty unless package explain recognizes the message.
	// Headline names the fault, and Details is the part of Cause that Headline does not repeat.
	Headline string `json:"headline,omitempty"`
	Details  string `json:"details,omitempty"`
	Cause    string `json:"cause,omitempty"`
	finding.Fix
	// Harmless is true if the message may not be a problem at all.
	Harmless bool `json:"harmless,omitempty"`
	// LacksReplicas is true if the message is about a write that other brokers did not replicate.
	LacksReplicas bool `json:"lacksReplicas,omitempty"`
	// NonFatal is true if the log does not show that the error stopped the node.
	NonFatal bool `json:"nonFatal,omitempty"`
	// IsAboutPeer is true if the message is about a failed connection to another node.
	IsAboutPeer bool `json:"isAboutPeer,omitempty"`
	// PeerID is the ID of that node, if the message names it.
	PeerID *int32 `json:"peerId,omitempty"`
	// IsSymptom is true for a warning that a node logged after it had started and lost the quorum leader.
	IsSymptom bool `json:"isSymptom,omitempty"`
	// Storage is set if the message reports an I/O error.
	Storage *StorageFault `json:"storage,omitempty"`
}

// StorageFault is the serializable form of an [explain.StorageFault].
type StorageFault struct {
	IsFull bool     `json:"isFull,omitempty"`
	Paths  []string `json:"paths,omitempty"`
}

// IsSameMessage reports whether two messages are from the same node and have the same
// explanation. Messages without an explanation count as the same.
func (e LogError) IsSameMessage(other LogError) bool {
	return other.Source == e.Source && other.Cause == e.Cause
}

// loggedNodeID matches the prefix with which a node logs, such as "[BrokerServer id=12]"
// or "[SocketServer listenerType=BROKER, nodeId=12]".
var loggedNodeID = text.LazyRegexp(`\[\w+ (?:\w+=\w+, )?(?:id|nodeId)=(\d+)\]`)

// nodeIDGroup is the submatch of loggedNodeID that holds the ID.
const nodeIDGroup = 1

// authorOf returns the ID of the node that wrote a log. It returns false if the log has no
// node ID, or combines the output of several nodes.
func authorOf(log *source.ServerLog) (string, bool) {
	const allMatches = -1

	tail, _ := log.Tail() // a read error is reported with the errors of the log
	matches := loggedNodeID().FindAllStringSubmatch(tail, allMatches)

	// A node that repeats an error in a loop can fill the tail with lines that have no ID.
	if len(matches) == 0 {
		head, _ := log.Head() // without it, the log merely stays unattributed
		matches = loggedNodeID().FindAllStringSubmatch(head, allMatches)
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
// A ready node gets a log only if the node is known to write to that file. The errors in a ready
// node's log are not reported, but the user has passed any other log in order to see its errors.
func attributeLogs(logs []*source.ServerLog, nodes []*configuredNode) []*source.ServerLog {
	nodesByID := map[string][]*configuredNode{}
	for _, node := range nodes {
		id := strconv.Itoa(int(node.settings().NodeID))
		nodesByID[id] = append(nodesByID[id], node)
	}

	// A file such as controller.log has the node's ID too, but shows neither its start nor its end.
	isMain := (*source.ServerLog).IsMainLog
	logs = slices.Concat(sliceutil.Filter(logs, isMain), sliceutil.Reject(logs, isMain))

	var remaining []*source.ServerLog
	for _, log := range logs {
		isWriter := func(node *configuredNode) bool { return node.log != nil && node.log.IsSameFile(log) }
		if writer, found := sliceutil.Find(nodes, isWriter); found && writer.ready {
			writer.log = log // the report then uses the user's name for the file
			continue
		}

		id, found := authorOf(log)
		owners := nodesByID[id]
		hasSingleOwner := found && len(owners) == 1
		if !hasSingleOwner || owners[0].ready {
			remaining = append(remaining, log)
			continue
		}
		owners[0].log = log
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

// findErrors returns [ServerLog.Errors], with the secrets of all configured nodes redacted.
func (c *collector) findErrors(log *source.ServerLog) Fact[[]LogError] {
	return gather(func() ([]LogError, error) {
		tail, err := log.Tail()
		if err != nil {
			return nil, err
		}
		return findLogErrors(tail, c.allSettings()), nil
	})
}

// findRecurring returns [ServerLog.Recurring], with the secrets of all configured nodes redacted.
// idle is the time since the log was last written, or 0 if the log may be a copy.
func (c *collector) findRecurring(log *source.ServerLog, idle time.Duration) Fact[[]LogError] {
	return gather(func() ([]LogError, error) {
		tail, err := log.Tail()
		if err != nil {
			return nil, err
		}

		var recurring []LogError
		for _, recurrence := range explain.ReadRecurrences(tail, idle, remote.ClientID) {
			recurring = append(recurring, newRecurringError(recurrence, c.allSettings()))
		}
		for _, fault := range explain.ReadLastingFaults(tail, idle, remote.ClientID) {
			entry := newLogError(fault, c.allSettings())
			if !slices.ContainsFunc(recurring, entry.IsSameMessage) {
				recurring = append(recurring, entry)
			}
		}
		return recurring, nil
	})
}

// newServerLog returns the facts about a log, except its errors. idle is as for findRecurring.
func (c *collector) newServerLog(log *source.ServerLog, idle time.Duration) *ServerLog {
	tail, _ := log.Tail() // Recurring has the error
	newest, _ := log.FileTail()

	// The node may have run again since a rotated file ended.
	shutDownAt := ""
	if !log.IsRotated() {
		shutDownAt = explain.ShutdownTime(tail)
	}
	return &ServerLog{
		Path:           log.Path,
		Recurring:      c.findRecurring(log, idle),
		ShutDownAt:     shutDownAt,
		LastEntries:    findLastEntries(newest, c.allSettings()),
		NeighborErrors: findNeighborErrors(log, c.allSettings()),
	}
}

// findLastEntries returns [ServerLog.LastEntries], without the secrets of nodes.
func findLastEntries(log string, nodes []*config.Node) []string {
	const count = 3
	entries := explain.LastEntries(log, count, remote.ClientID)
	return sliceutil.Map(entries, func(entry string) string { return redact(entry, nodes) })
}

// findNeighborErrors returns [ServerLog.NeighborErrors], without the secrets of nodes.
func findNeighborErrors(log *source.ServerLog, nodes []*config.Node) map[string]string {
	lastErrors := map[string]string{}
	for _, neighbor := range slices.Concat(log.StateLogs(), log.Companions()) {
		tail, _ := neighbor.Tail() // the quotes are only hints, so an unreadable file is left out
		if quote := explain.LastError(tail, remote.ClientID); quote != "" {
			lastErrors[neighbor.Path] = redact(quote, nodes)
		}
	}
	return lastErrors
}

func newRecurringError(recurrence explain.Recurrence, nodes []*config.Node) LogError {
	entry := newLogError(recurrence.Blame, nodes)
	entry.Count = recurrence.Count
	entry.Seconds = int(recurrence.Period.Seconds())
	return entry
}

// allSettings returns the configurations of all configured nodes and pods.
func (c *collector) allSettings() []*config.Node {
	settings := sliceutil.Map(c.nodes, (*configuredNode).settings)
	for _, pod := range c.set.Pods {
		if pod.Settings != nil {
			settings = append(settings, pod.Settings)
		}
	}
	return settings
}

// newLogError converts an explained entry, and removes the secrets of nodes from it.
func newLogError(logged explain.Blame, nodes []*config.Node) LogError {
	entry := LogError{
		Source:   logged.Source,
		Message:  redact(logged.Quote, nodes),
		Exit:     redact(logged.Exit, nodes),
		Time:     logged.Time(),
		Harmless: logged.Harmless,
		NonFatal: !logged.Fatal,

		IsAboutPeer: logged.IsAboutPeer(),
		PeerID:      logged.PeerID(),
		IsSymptom:   logged.IsSymptom,
		Storage:     (*StorageFault)(logged.StorageFault()),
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
func findLogErrors(log string, nodes []*config.Node) []LogError {
	// A controller that has no metadata yet logs errors about kraftctl's own requests. The
	// client ID excludes those errors.
	loggedErrors, _ := explain.ReadLog(log, remote.ClientID)

	var fatal, nonFatal []LogError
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
