package config_test

import (
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func ExampleCheck() {
	text := []byte("node.id=1\nnum.io.threads=many\n")
	verdict := config.Check(text, config.Options{File: "server.properties", Release: release.V4_0})

	// Refusal is the error with which Kafka would refuse to start.
	if problem := verdict.Refusal; problem != nil {
		fmt.Printf("line %d: %v\n", problem.Pos.Line, problem)
	}
	// Output: line 2: Invalid value many for configuration num.io.threads: Not a number of type INT
}
