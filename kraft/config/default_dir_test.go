package config_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestMisspelledDirectoryKey(t *testing.T) {
	image := config.Options{HasImageLogDirs: true}
	overriddenImage := image
	overriddenImage.Overrides = []config.Property{{Key: "log.dirs", Value: "/i"}}

	tests := []struct {
		settings     string // separated by spaces; the node is a broker unless they set its roles
		options      config.Options
		wantIntended string
	}{
		{settings: "log.dris=/a", wantIntended: "log.dirs"},
		{settings: "logs.dir=/a", wantIntended: "log.dirs"},
		{settings: "logdir=/a", wantIntended: "log.dirs"},
		{settings: "LOG_DIRS=/a", wantIntended: "log.dirs"},
		{settings: "KAFKA_LOG_DIRS=/a", wantIntended: "log.dirs"},
		{settings: "cfg.log.dirs=/a", wantIntended: "log.dirs"},
		{settings: "log.dris=/a metadata.log.dir=/m", wantIntended: "log.dirs"},
		{settings: "metadata.log.dirs=/m process.roles=controller", wantIntended: "metadata.log.dir"},
		{settings: "log.dris=/a log.dirs=/i", options: image, wantIntended: "log.dirs"},

		{settings: "num.io.threds=1"},
		{settings: "kafka.logs.dir=/a confluent.log.dirs=/a gc.log.dir=/a"},
		{settings: "log.dris=/a log.dirs=/tmp/kafka-logs"},
		{settings: "log.dris=/a log.dir=/b"},
		{settings: "log.dris=/a log.dirs=/i", options: overriddenImage},
		{settings: "log.dris=/a metadata.log.dir=/m process.roles=controller"},
		{settings: "metadata.log.dirs=/m metadata.log.dir=/m"},
	}
	for _, tt := range tests {
		tt.options.Release = release.V4_3
		text := "process.roles=broker\n" + strings.ReplaceAll(tt.settings, " ", "\n")
		node := config.Check([]byte(text), tt.options).Node

		var want config.Misspelling
		if tt.wantIntended != "" {
			want.Key, _, _ = strings.Cut(tt.settings, "=")
			want.Intended = tt.wantIntended
		}
		got, found := node.MisspelledDirectoryKey(node.LogDirs[0])
		if got != want || found != (want.Key != "") {
			t.Errorf("%s: MisspelledDirectoryKey() = %+v, %t, want %+v", tt.settings, got, found, want)
		}
		if got, found := node.MisspelledDirectoryKey("/m"); found {
			t.Errorf("%s: MisspelledDirectoryKey() = %+v for a directory other than the default", tt.settings, got)
		}
	}
}
