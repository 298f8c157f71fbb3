package dropin

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"

	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file hands a command line over to Kafka's own tool, for work that requires Java.

// needsJavaError reports a request that only Kafka's own tool can handle.
type needsJavaError struct{ error }

// delegateToKafka runs Kafka's own tool with the same arguments and returns its exit code.
// reason explains why this is necessary, and is printed only if the tool cannot be run.
func (inv *invocation) delegateToKafka(reason error) int {
	script := inv.findRunClassScript()
	if script == "" {
		return inv.fail(fmt.Errorf("%w; there is no kafka-run-class.sh next to this script or in %s",
			reason, kafkaversion.Home))
	}

	cmd := exec.Command(script, append([]string{inv.tool().mainClass}, inv.args...)...)
	cmd.Stdin = inv.In
	cmd.Stdout = inv.Out
	cmd.Stderr = inv.Err

	// A tool that was killed by a signal has no exit code, and is reported as an error.
	err := cmd.Run()
	if exited, ok := errors.AsType[*exec.ExitError](err); ok && exited.ExitCode() > 0 {
		return exited.ExitCode()
	}
	if err != nil {
		return inv.fail(fmt.Errorf("%w; and %s: %w", reason, script, err))
	}
	return cli.ExitOK
}

// findRunClassScript returns the path of kafka-run-class, or "" if there is none. It looks
// next to the program, next to its link targets, and in $KAFKA_HOME/bin.
func (inv *invocation) findRunClassScript() string {
	dirs := sliceutil.Map(kafkaversion.Links(inv.programPath()), filepath.Dir)
	if home, ok := inv.LookupEnv(kafkaversion.Home); ok && home != "" {
		dirs = append(dirs, filepath.Join(home, "bin"))
	}

	for _, dir := range dirs {
		for _, name := range []string{"kafka-run-class.sh", "kafka-run-class"} {
			if script := filepath.Join(dir, name); isRegularFile(script) {
				return script
			}
		}
	}
	return ""
}
