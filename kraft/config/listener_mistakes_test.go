package config_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestMisspelledListeners(t *testing.T) {
	const valid = `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@a:9093
controller.listener.names=CONTROLLER
listeners=INTERNAL://:9092,EXTERNAL://:9094,CONTROLLER://:9093
advertised.listeners=INTERNAL://a:9092,EXTERNAL://a:9094
inter.broker.listener.name=INTERNAL
listener.security.protocol.map=INTERNAL:SSL,EXTERNAL:SSL,CONTROLLER:SSL
`
	tests := []struct{ from, to, want string }{
		{"INTERNAL://:", "INTERNL://:", "change INTERNL to INTERNAL in listeners"},
		{"EXTERNAL://a", "XTERNAL://a", "change XTERNAL to EXTERNAL in advertised.listeners"},
		{"EXTERNAL://", "EXTRENAL://", "change EXTRENAL to EXTERNAL in listeners and advertised.listeners"},
		{"name=INTERNAL", "name=INTERNL", "change INTERNL to INTERNAL in inter.broker.listener.name"},
		{"names=CONTROLLER", "names=CONTROLER", "change CONTROLER to CONTROLLER in controller.listener.names"},
		{"CONTROLLER:SSL", "CONTROLER:SSL", "change CONTROLER to CONTROLLER in listener.security.protocol.map"},
		{"EXTERNAL:SSL,", "", "add EXTERNAL:"}, // not a misspelling of INTERNAL
	}
	for _, test := range tests {
		text := strings.ReplaceAll(valid, test.from, test.to)
		got := config.Check([]byte(text), config.Options{Release: release.Newest()}).Refusal
		if got == nil || !strings.HasPrefix(got.Hint, test.want) {
			t.Errorf("with %s in place of %s, the problem is %#v, want the hint %q", test.to, test.from, got, test.want)
		}
	}
}
