package command_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
)

func TestEveryCommandRejectsMisspelledOverride(t *testing.T) {
	dir := t.TempDir()
	vars := map[string]string{
		"FILE": filepath.Join(dir, "server.properties"),
		"OUT":  filepath.Join(dir, "backup.tar.gz"),
	}
	writeFile(t, vars["FILE"], []byte(`process.roles=controller
node.id=1
controller.quorum.voters=1@127.0.0.1:1
listeners=CONTROLLER://127.0.0.1:1
controller.listener.names=CONTROLLER
log.dirs=`+filepath.ToSlash(filepath.Join(dir, "data"))))
	requiredArguments := map[string]string{
		"format":                   "-t MkU3OEVBNTcwNTJENDM2Qg",
		"ensure":                   "-t MkU3OEVBNTcwNTJENDM2Qg",
		"backup":                   "--out $OUT",
		"quorum remove-controller": "--node 2",
	}

	for _, cmd := range allCommands(command.Tree()) {
		if cmd.Flag("set") == nil {
			continue
		}
		name := commandName(cmd)
		invocation := "kraftctl " + name + " $FILE --kafka-version 4.3 --set log.dris=hunter2 " +
			requiredArguments[name]

		code, output := runExpanded(t, invocation, vars)
		namesOnlyKey := strings.Contains(output, `unknown key "log.dris"`) && !strings.Contains(output, "hunter2")
		if code != int(cli.ExitUsage) || !namesOnlyKey {
			t.Errorf("%s: exit code %d, want %d and the key without its value; output:\n%s",
				invocation, code, cli.ExitUsage, output)
		}
	}
}
