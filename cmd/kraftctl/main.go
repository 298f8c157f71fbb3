// Command kraftctl prepares, checks and examines the storage of Apache Kafka KRaft nodes.
package main

import (
	"os"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
)

func main() {
	app := cli.System()

	// The process ends with the command, so a long scan may lower its priority permanently.
	app.OwnsProcess = true

	os.Exit(command.Main(os.Args, app))
}
