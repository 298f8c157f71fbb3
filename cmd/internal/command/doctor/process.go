package doctor

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/explain"
)

// process is a Kafka node that runs on this machine. Anybody can start one that only looks like it, with any arguments.
type process struct {
	user      fsx.User
	config    string
	overrides []config.Property
	env       map[string]string // its environment
	// log is the file it writes its log to, jar its kafka-clients jar; "" when they are not known.
	log, jar string
}

// processes finds the nodes that run here, on systems that have /proc. Those of other users are seen by root only. Root's come first, and
// those of system accounts before those of people.
func processes(proc string) []process {
	var found []process
	entries, _ := filepath.Glob(filepath.Join(proc, "[0-9]*", "cmdline")) // the pattern is valid
	for _, name := range entries {
		line, err := fsx.OS{}.ReadFile(name)
		if err != nil {
			continue // it has ended
		}
		if p, ok := parseProcess(strings.Split(strings.TrimRight(string(line), "\x00"), "\x00"), filepath.Dir(name)); ok {
			found = append(found, p)
		}
	}
	slices.SortStableFunc(found, func(a, b process) int { return cmp.Compare(a.user.UID, b.user.UID) })
	return found
}

// Runs reports whether a Kafka process of a user who may write in dir runs with a configuration. While it starts, it has no lock there.
func Runs(file, dir string) bool {
	info, err := os.Stat(dir)
	return err == nil && slices.ContainsFunc(processes("/proc"), func(p process) bool { return p.user.May(info, true) && fsx.Same(fsx.OS{}, p.config, file) })
}

// parseProcess reads java … kafka.Kafka FILE [--override KEY=VALUE]…; dir is what /proc has of it.
func parseProcess(args []string, dir string) (process, bool) {
	at := slices.Index(args, "kafka.Kafka")
	if at < 0 || at+1 == len(args) {
		return process{}, false
	}
	user := userOf(dir)
	// A program that always runs as root, such as sudo while it waits for a password, has the arguments of whoever started it.
	program, err := os.Readlink(filepath.Join(dir, "exe"))
	isJava := strings.HasPrefix(filepath.Base(program), "java")
	if user.UID < 0 || err == nil && !isJava || err != nil && user.UID == 0 && os.Geteuid() == 0 {
		return process{}, false
	}
	cwd, _ := os.Readlink(filepath.Join(dir, "cwd"))
	absolute := func(name string) string {
		if filepath.IsAbs(name) {
			return name
		}
		return filepath.Join(cwd, name)
	}
	p := process{user: user, config: absolute(args[at+1]), env: map[string]string{}}
	environment, _ := fsx.OS{}.ReadFile(filepath.Join(dir, "environ")) // that of another user is not for everybody
	for variable := range strings.SplitSeq(string(environment), "\x00") {
		if key, value, ok := strings.Cut(variable, "="); ok {
			p.env[key] = value
		}
	}
	if out, err := os.Readlink(filepath.Join(dir, "fd", "1")); err == nil && isRegular(out) {
		p.log = out
	}
	for _, arg := range args[:at] {
		if logs, ok := strings.CutPrefix(arg, "-Dkafka.logs.dir="); ok && isRegular(filepath.Join(absolute(logs), logName)) {
			p.log = filepath.Join(absolute(logs), logName)
		}
		for _, jar := range filepath.SplitList(arg) {
			if strings.HasPrefix(filepath.Base(jar), "kafka-clients-") {
				p.jar = absolute(jar)
			}
		}
	}
	for i, arg := range args[at+2:] {
		if key, value, ok := strings.Cut(arg, "="); ok && args[at+1+i] == "--override" {
			p.overrides = append(p.overrides, config.Property{Key: key, Value: value})
		}
	}
	return p, true
}

// userOf returns the user that a process has been started by; /proc shows the files of some as root's.
func userOf(dir string) fsx.User {
	u := fsx.User{UID: -1, GID: -1}
	status, _ := fsx.OS{}.ReadFile(filepath.Join(dir, "status")) // it has just ended
	for line := range strings.Lines(string(status)) {
		name, rest, _ := strings.Cut(line, ":")
		var ids []int
		for _, field := range strings.Fields(rest) {
			id, _ := strconv.Atoi(field) // others are not looked at
			ids = append(ids, id)
		}
		switch {
		case name == "Uid" && len(ids) > 0:
			u.UID = ids[0]
		case name == "Gid" && len(ids) > 0:
			u.GID = ids[0]
		case name == "Groups":
			u.Groups = ids
		}
	}
	return u
}

const logName = "server.log"

// logBeside finds the log of a node that does not run, where Kafka's archives and packages put it.
func logBeside(file string) string {
	dir := filepath.Dir(file)
	for _, logs := range []string{filepath.Join(dir, "..", "logs"), filepath.Join(dir, "..", "..", "logs"), "/var/log/kafka"} {
		if name := filepath.Join(logs, logName); isRegular(name) {
			return name
		}
	}
	return ""
}

func isRegular(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}

type log struct {
	disk fsx.FS // has the file with this name
	name string
	text string // the end of it; "" when nobody has read it yet
}

// lastPart is how much of the end of a log is read.
const lastPart = 1 << 20

// isLog takes a file for a log if it is one, whatever it is called.
func (e *examination) isLog(file string) bool {
	l := &log{disk: fsx.OS{}, name: file}
	if l.read() != nil || strings.Contains(l.text[:min(512, len(l.text))], "\x00") {
		return false
	}
	_, is := explain.ReadLog(l.text)
	if is {
		e.logs = append(e.logs, l)
	}
	return is
}

func (l *log) read() error {
	if l.text != "" {
		return nil
	}
	f, err := l.disk.Open(l.name)
	if err != nil {
		return err
	}
	defer f.Close()
	if seeker, ok := f.(io.Seeker); ok {
		_, _ = seeker.Seek(-lastPart, io.SeekEnd) // a shorter one is read from its start
	}
	data, err := io.ReadAll(io.LimitReader(f, lastPart))
	l.text = string(data)
	return err
}

// theNode is how a node calls itself in its log, as in [BrokerServer id=12].
var theNode = text.LazyRegexp(`\b(?:id|nodeId)=(\d+)\]`)

// mayBeOf reports whether a log that lies beside a configuration is that of the node: a machine may have several.
func (l *log) mayBeOf(id int32) bool {
	if l.read() != nil {
		return true // why is said later
	}
	named := theNode().FindStringSubmatch(l.text)
	return named == nil || named[1] == strconv.Itoa(int(id))
}

// stdin takes standard input for a log, or else for a configuration.
func (e *examination) stdin() (configs []string, err error) {
	text, err := io.ReadAll(io.LimitReader(e.app.In, fsx.MaxRead))
	if err != nil {
		return nil, &cli.ExitError{Code: cli.ExitFailure, Err: fmt.Errorf("cannot read standard input: %w", err)}
	}
	if _, is := explain.ReadLog(string(text)); is {
		e.logs = append(e.logs, &log{name: "standard input", text: string(text)})
		return nil, nil
	}
	e.app.In = bytes.NewReader(text)
	return []string{validate.Stdin}, nil
}

// explainLog reports what the log of a node, or of several ones, says is to blame. name is "" when it is not known whose log it is.
func (e *examination) explainLog(rule *finding.Rule, l *log, name string) {
	if err := l.read(); err != nil {
		e.skip(l.name, err)
		return
	}
	blames, _ := explain.ReadLog(l.text, remote.ClientID)
	for _, b := range blames {
		of := ""
		if whose := cmp.Or(b.Source, name); whose != "" {
			of = " of " + whose
		}
		f := rule.At(finding.Place{File: l.name}, "the server log%s reports a problem", of).WithEvidence(e.withoutSecrets(b.Said))
		f.Why = "kraftctl does not recognize this message."
		f.Fix = "Read the lines that precede this message in the server log."
		if b.Known != nil {
			f.Why, f.Fix = b.Known.Cause, b.Known.Fix
		} else if b.Harmless {
			f.Severity = finding.Warning
		}
		e.add(f)
	}
}

// withoutSecrets returns a text without what looks like a secret, or is one in a configuration. Kafka hides them itself, plugins may not.
func (e *examination) withoutSecrets(said string) string {
	for _, n := range e.nodes {
		for _, entry := range n.Props.Deciding() {
			if value, ok := n.Text(entry.Key); ok && len(value) > 5 && release.Sensitive(entry.Key) {
				said = strings.ReplaceAll(said, value, release.Redacted)
			}
		}
	}
	return release.HideSecrets(said)
}
