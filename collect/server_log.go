package collect

import (
	"io"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/validate/explain"
)

// ServerLog is the application log of one or more Kafka servers.
type ServerLog struct {
	Path string `json:"path"`

	// Errors are the most significant errors since the last start. For a ready node, they
	// are collected only by [Survey.LookAgain].
	Errors Fact[[]LogError] `json:"errors,omitzero"`
}

// LogError is an error in a server log.
type LogError struct {
	// Source names the container, if the log combines the output of several.
	Source string `json:"source,omitempty"`
	// Message is the logged line and its exception. Secrets are redacted.
	Message string `json:"message"`

	// Cause and Fix are empty unless package explain recognizes the message.
	Cause string `json:"cause,omitempty"`
	Fix   string `json:"fix,omitempty"`
	// Harmless is true if only the log level suggests a problem.
	Harmless bool `json:"harmless,omitempty"`
	// NonFatal is true if the log does not show that the error stopped the node.
	NonFatal bool `json:"nonFatal,omitempty"`
}

const (
	serverLogName = "server.log"
	logTailBytes  = 1 << 20   // how much of the end of a log is searched
	logHeadBytes  = 256 << 10 // how much of the start is searched for a node ID
)

// logFile is a server log whose end is read at most once, when it is first needed.
type logFile struct {
	disk fsx.FS // nil for standard input, whose content is already in tail
	path string

	isRead bool // whether tail and err are set
	tail   string
	err    error
}

// read returns the last logTailBytes of the log.
func (l *logFile) read() (string, error) {
	if !l.isRead {
		l.isRead = true
		l.tail, l.err = readTail(l.disk, l.path)
	}
	return l.tail, l.err
}

// readTail returns up to logTailBytes from the end of a file.
func readTail(disk fsx.FS, path string) (string, error) {
	file, err := disk.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()

	if seeker, ok := file.(io.Seeker); ok {
		_, _ = seeker.Seek(-logTailBytes, io.SeekEnd) // fails for a shorter file, which is read from its start
	}
	data, err := io.ReadAll(io.LimitReader(file, logTailBytes))
	return string(data), err
}

// readHead returns up to logHeadBytes from the start of a file.
func readHead(disk fsx.FS, path string) (string, error) {
	file, err := disk.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()

	data, err := io.ReadAll(io.LimitReader(file, logHeadBytes))
	return string(data), err
}

// isServerLog recognizes a log by its content, because users save logs under any name.
func (l *logFile) isServerLog() bool {
	// A NUL byte near the start identifies a binary file, such as an archive.
	const sniffBytes = 512

	tail, err := l.read()
	if err != nil || strings.Contains(tail[:min(sniffBytes, len(tail))], "\x00") {
		return false
	}
	_, isLog := explain.ReadLog(tail)
	return isLog
}

// loggedNodeID matches the prefix with which a node logs, such as "[BrokerServer id=12]"
// or "[SocketServer listenerType=BROKER, nodeId=12]".
var loggedNodeID = text.LazyRegexp(`\[\w+ (?:\w+=\w+, )?(?:id|nodeId)=(\d+)\]`)

// nodeIDGroup is the submatch of loggedNodeID that holds the ID.
const nodeIDGroup = 1

// nodeID returns the ID of the node that wrote a log. It returns false if the log has no
// node ID, or combines the output of several nodes.
func (l *logFile) nodeID() (string, bool) {
	const allMatches = -1

	tail, _ := l.read() // a read error is reported with the errors of the log
	matches := loggedNodeID().FindAllStringSubmatch(tail, allMatches)

	// A node that repeats an error in a loop can fill the tail with lines that have no ID.
	if len(matches) == 0 && l.disk != nil {
		head, _ := readHead(l.disk, l.path) // without it, the log merely stays unattributed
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
// A log is not assigned to a ready node. The errors in a ready node's log are not reported,
// but the user has passed these logs in order to see their errors.
func attributeLogs(logs []*logFile, nodes []*surveyedNode) []*logFile {
	nodesByID := map[string][]*surveyedNode{}
	for _, node := range nodes {
		id := strconv.Itoa(int(node.settings().NodeID))
		nodesByID[id] = append(nodesByID[id], node)
	}

	var remaining []*logFile
	for _, log := range logs {
		id, found := log.nodeID()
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

// findServerLog returns the log of a node, or nil. process is nil for a stopped node.
func findServerLog(settings *config.Node, process *Process) *logFile {
	if process != nil {
		if process.LogFile == "" {
			return nil
		}
		return &logFile{disk: settings.Disk, path: process.LogFile}
	}

	// These are the locations that Kafka's archive and the Linux packages use.
	configDir := filepath.Dir(settings.File)
	candidateDirs := []string{configDir + "/../logs", configDir + "/../../logs", "/var/log/kafka"}
	for _, dir := range candidateDirs {
		log := &logFile{disk: settings.Disk, path: filepath.Join(dir, serverLogName)}
		if !isRegularFile(log.path) {
			continue
		}

		// Several nodes can share an installation. A read error is reported later.
		tail, _ := log.read()
		match := loggedNodeID().FindStringSubmatch(tail)
		if match != nil && match[nodeIDGroup] != strconv.Itoa(int(settings.NodeID)) {
			return nil
		}
		return log
	}
	return nil
}

// findErrors returns [ServerLog.Errors], with the secrets of all surveyed nodes redacted.
func (s *Survey) findErrors(log *logFile) Fact[[]LogError] {
	return gather(func() ([]LogError, error) {
		tail, err := log.read()
		if err != nil {
			return nil, err
		}

		var nodes []*config.Node
		for _, node := range s.nodes {
			nodes = append(nodes, node.settings())
		}
		return findLogErrors(tail, nodes), nil
	})
}

// findLogErrors returns the most significant errors in a log, without the secrets of nodes.
func findLogErrors(log string, nodes []*config.Node) []LogError {
	// A controller that has no metadata yet logs errors about kraftctl's own requests. The
	// client ID excludes those errors.
	loggedErrors, _ := explain.ReadLog(log, remote.ClientID)

	var fatal, nonFatal []LogError
	for _, logged := range loggedErrors {
		entry := LogError{
			Source:   logged.Source,
			Message:  redact(logged.Quote, nodes),
			Harmless: logged.Harmless,
			NonFatal: !logged.Fatal,
		}
		if logged.Known != nil {
			entry.Cause = logged.Known.Cause
			entry.Fix = logged.Known.Fix
		}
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
