package facts

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestRetentionTimeInFile(t *testing.T) {
	const broker = "process.roles=broker\nnode.id=1\n" +
		"config.providers=vault\nconfig.providers.vault.class=example.Vault\n"
	tests := []struct {
		settings     string
		milliseconds int64
		isUnresolved bool
	}{
		{settings: "", milliseconds: 604_800_000},
		{settings: "log.retention.minutes=2\nlog.retention.hours=1", milliseconds: 120_000},
		{settings: "log.retention.ms=-1\nlog.retention.hours=${vault:hours}", milliseconds: -1},
		{settings: "log.retention.ms=${vault:ms}\nlog.retention.hours=-1", isUnresolved: true},
		{settings: "log.retention.hours=${vault:hours}", isUnresolved: true},
	}
	for _, test := range tests {
		options := config.Options{File: "server.properties", Release: release.Newest()}
		got := RetentionDefaults(&image.Image{}, 1, ParseConfig([]byte(broker+test.settings), options).Node)
		if got.Milliseconds != test.milliseconds || got.HasUnresolvedDefault != test.isUnresolved {
			t.Errorf("retention for %q = %+v, want %d ms, unresolved %t",
				test.settings, got, test.milliseconds, test.isUnresolved)
		}
	}
}
