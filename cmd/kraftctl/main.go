// Command kraftctl prepares, checks and examines the storage of Apache Kafka KRaft nodes.
//
// Java accepts a certificate with a negative serial number, so Kafka's truststores can have one.
//
//go:debug x509negativeserial=1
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
