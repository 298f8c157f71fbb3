// This file reads the logs of Kafka's pods and of the Strimzi operator.

package kube

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/internal/text"
)

// The limits of a [Log]. Kubernetes can select the end of a log only by lines.
const (
	maxLogLines = 5000
	maxLogBytes = 1 << 20
)

// Log is the end of a container's log.
type Log struct {
	Address string        // of the pod
	Text    string        // not redacted
	Idle    time.Duration // the time since the last line was written, or 0 if it is unknown
	IsCut   bool          // the container has logged more than Text
}

// readLog runs the "kubectl logs" command in args for a pod.
func (c *Client) readLog(ctx context.Context, pod Address, args []string, now time.Time) (*Log, error) {
	args = append(args, "--tail="+strconv.Itoa(maxLogLines), "--timestamps")
	output, err := c.request(ctx, pod.Namespace, nil, args...)
	if err != nil {
		return nil, err
	}
	return parseLog(pod, string(output), now), nil
}

// parseLog removes the timestamps that Kubernetes has added. Unlike Kafka's, they have a time zone.
func parseLog(pod Address, output string, now time.Time) *Log {
	log := &Log{Address: pod.String()}
	var content strings.Builder
	for line := range strings.Lines(output) {
		stamp, rest, _ := strings.Cut(line, " ")
		if written, err := time.Parse(time.RFC3339Nano, stamp); err == nil {
			log.Idle = max(0, now.Sub(written))
			line = rest
		}
		content.WriteString(line)
	}

	// A cut within a line could separate a secret from the key that identifies it.
	log.Text = content.String()
	log.IsCut = len(log.Text) > maxLogBytes || strings.Count(log.Text, "\n") >= maxLogLines
	if excess := len(log.Text) - maxLogBytes; excess > 0 {
		_, log.Text, _ = strings.Cut(log.Text[excess:], "\n")
	}
	return log
}

// addLog adds the log of the container that summary describes, if that container has run.
func (w *Workload) addLog(ctx context.Context, member *Member, summary *Description, now time.Time) {
	container := cmp.Or(summary.Container, member.kafka.Name)
	isRunning := member.pod.statusOf(container).State.Running != nil
	hasExited := summary.State == podstatus.Exited
	if !hasExited && !isRunning {
		return
	}

	// The log of a container that has just been restarted does not have the error yet.
	args := []string{"logs", member.Name(), "--container=" + container}
	if hasExited && isRunning {
		args = append(args, "--previous")
	}
	summary.LogCommand = w.client.ShellCommand(member.Address.Namespace, args...)

	log, err := w.client.readLog(ctx, member.Address, args, now)
	if err != nil {
		summary.Err = err
		return
	}

	// The kubelet may have restarted the container since its status was read, or removed
	// the log. With FallbackToLogsOnError, the status has a copy of the last lines.
	if strings.TrimSpace(log.Text) == "" || strings.HasPrefix(log.Text, "unable to retrieve container logs") {
		log.Text = summary.Message
	}
	if hasExited {
		summary.Message = "" // the message may contain secrets, and only the log is redacted
	}
	summary.Log = log
}

// ReadOperatorLog returns what the Strimzi operator has logged about the workload since it last
// reconciled the workload successfully. The result is nil for other kinds of workloads.
func (w *Workload) ReadOperatorLog(ctx context.Context, now time.Time) (*Log, error) {
	if w.Kind != Strimzi {
		return nil, nil
	}
	operators, err := w.findOperators(ctx)
	subject := "Kafka(" + w.Address.Namespace + "/" + w.Strimzi.Name + ")"

	// Each operator may watch other namespaces, and only one of its replicas is active.
	for _, operator := range operators {
		args := []string{"logs", operator.Name(), "--container=" + operator.pod.Spec.Containers[0].Name}
		log, logErr := w.client.readLog(ctx, operator.Address, args, now)
		if logErr == nil && strings.Contains(log.Text, subject) {
			log.Text = unresolvedEntries(log.Text, subject)
			return log, nil
		}
		err = cmp.Or(err, logErr)
	}

	// The permissions for the operator's namespace are optional, so the error has no hint.
	if err != nil {
		return nil, errors.New(err.Error())
	}
	return nil, errors.New("no running operator has logged anything about the cluster recently")
}

// findOperators returns the running operators in the workload's namespace, or else in all namespaces.
func (w *Workload) findOperators(ctx context.Context) ([]*Member, error) {
	args := []string{"pods", "--selector=strimzi.io/kind=cluster-operator"}
	pods, err := getAll[pod](ctx, w.client, w.Address.Namespace, args...)
	if err == nil && len(pods) == 0 {
		pods, err = getAll[pod](ctx, w.client, w.Address.Namespace, append(args, "--all-namespaces")...)
	}

	var operators []*Member
	for _, p := range pods {
		if operator, invalid := newMember(p); invalid == nil && p.Status.Phase == "Running" {
			operators = append(operators, operator)
		}
	}
	return operators, err
}

var (
	// operatorEntry matches the first line of an entry, in the default layout or in JSON.
	operatorEntry = text.LazyRegexp(`^(\d{4}-\d\d-\d\d|\{)`)

	// These messages are from the operator's class AbstractOperator.
	reconciledMessage = text.LazyRegexp(`\): reconciled\b`)
	routineMessage    = text.LazyRegexp(`Reconciliation is in progress|will be checked for creation|Status updated`)
)

// unresolvedEntries returns the entries about subject that follow its last successful
// reconciliation, without the routine ones and without stack frames.
func unresolvedEntries(log, subject string) string {
	var kept strings.Builder
	isRelevant := false
	for line := range strings.Lines(log) {
		if operatorEntry().MatchString(line) {
			isRelevant = strings.Contains(line, subject) && !routineMessage().MatchString(line)
		}
		switch {
		case !isRelevant || strings.HasPrefix(line, "\t"):
		case reconciledMessage().MatchString(line):
			kept.Reset()
		default:
			kept.WriteString(line)
		}
	}
	return kept.String()
}
