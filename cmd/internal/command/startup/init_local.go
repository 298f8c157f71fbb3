// This file implements "kraftctl init --local", which generates a test cluster that runs
// on this machine.

package startup

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/scaffold"
)

// configureLocalCluster chooses the directories, ports and programs for --local.
func (o *initOptions) configureLocalCluster(app *cli.App) error {
	dir, err := filepath.Abs(o.Dir)
	if err != nil {
		return err
	}

	// Package scaffold replaces the placeholders, so each node gets its own directory.
	o.LogDir = filepath.ToSlash(dir) + "/{role}-{n}/data"
	o.MetadataDir = o.LogDir
	o.Combined = true
	o.TLS = false

	portCount := scaffold.PortsPerNode * (o.Controllers + o.Brokers)
	o.Ports, err = findFreePorts(portCount)
	if err != nil {
		return err
	}
	o.Start, err = findStartScript(app, o.kafkaHome)
	if err != nil {
		return err
	}
	o.Program, err = ownCommandName()
	return err
}

// ownCommandName returns the command with which a shell can run kraftctl: its name if it is
// on the PATH, and otherwise the path of the running binary.
func ownCommandName() (string, error) {
	if _, err := exec.LookPath("kraftctl"); err != nil {
		return os.Executable()
	}
	return "kraftctl", nil
}

// findFreePorts returns count unused local ports, starting at Kafka's default port.
func findFreePorts(count int) ([]int, error) {
	const (
		firstPort = 9092
		lastPort  = 65535
	)

	var ports []int
	for port := firstPort; len(ports) < count; port++ {
		if port > lastPort {
			return nil, fmt.Errorf("cannot find %d free ports at or above %d", count, firstPort)
		}
		listener, err := net.Listen("tcp", fmt.Sprintf("localhost:%d", port))
		if err != nil {
			continue // the port is not available
		}
		if err := listener.Close(); err == nil {
			ports = append(ports, port)
		}
	}
	return ports, nil
}

// findStartScript returns the path of Kafka's start script. If homeFlag is set, the script
// must exist there. Otherwise it searches $KAFKA_HOME and the PATH, and returns "" if Kafka
// is not installed.
func findStartScript(app *cli.App, homeFlag string) (string, error) {
	if homeFlag != "" {
		script := startScriptIn(homeFlag)
		if script == "" {
			err := fmt.Errorf("invalid --kafka-home %s: bin/%s not found", homeFlag, kafkaversion.StartScripts[0])
			return "", cli.UsageError(err, "pass the directory where you extracted the Kafka archive")
		}
		return script, nil
	}

	if home, _ := app.LookupEnv(kafkaversion.Home); home != "" {
		if script := startScriptIn(home); script != "" {
			return script, nil
		}
	}
	searchPath, _ := app.LookupEnv("PATH")
	return kafkaversion.StartScriptOnPath(searchPath), nil
}

// startScriptIn returns the absolute path of the start script in a Kafka installation, or
// "" if there is none.
func startScriptIn(home string) string {
	for _, name := range kafkaversion.StartScripts {
		script, err := filepath.Abs(filepath.Join(home, "bin", name))
		if err != nil {
			continue
		}
		if _, err := os.Stat(script); err == nil { //nolint:forbidigo // Kafka's script, not an argument
			return script
		}
	}
	return ""
}
