package config_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// misreadings returns the mistake of each directory that has one, for a broker with the given settings.
func misreadings(settings string, options config.Options) map[string]config.Misreading {
	options.Release = release.V4_3
	if !strings.Contains(settings, "process.roles") {
		settings += "\n\nprocess.roles=broker"
	}
	node := config.Check([]byte(settings), options).Node

	found := map[string]config.Misreading{}
	for _, dir := range node.Directories() {
		if misreading, isMisread := node.MisreadDirectory(dir); isMisread {
			found[dir] = misreading
		}
	}
	return found
}

func TestMisreadPath(t *testing.T) {
	values := map[config.MisreadCause][]string{
		config.Quoted: {`"/srv/kafka"`, `'/srv/kafka'`, `"/srv"/kafka`, `/srv/kafka"`, "`pwd`/data", `[/a]`},
		config.InlineComment: {
			"/d # data disk", "/d\t#data", "/d# data", "/d ; data", "/d // data", "/d ! data", "# none",
		},
		config.Unexpanded: {
			"${DATA_DIR}/kafka", "${env:DATA}/kafka", "$HOME/data", "/data/$(NAME)", "/data/kafka-$ID", "{{ dir }}",
			"%DATA%/kafka", "<no value>/kafka", "~/data", "~kafka/data", "/disk*/kafka", "/disk{1..4}",
		},
		config.NotAPath: {"file:///data", "None", "null/kafka", "=/data"},
		config.WrongListSyntax: {
			"/d;/e", "/d;", "d;e", "/d /e", "/data:/e", "D:/d E:/e",
			"/x/d:/x/e", "/x/D:/x/E", "/d:/e", "/x/1:/x/2", "/x/:/y/",
		},
		config.LostBackslash:  {`C:\kafka\data`, `C:/kafka\data`, `/kafka\temp`},
		config.WrongCharacter: {"/mnt/données", "\u00a0/data", "/data\u200b", "“/data”", `/data\u00a0`, "/data\xa0"},
		config.JoinedLine: {
			"/d\\\nnum.partitions=3", "/d\\\n  my.plugin=3", "/d\\\n#comment", "/dnum.partitions=3",
			"/d num.partitions = 3",
		},
	}
	for cause, list := range values {
		for _, value := range list {
			for _, key := range []string{"log.dirs", "log.dir", "metadata.log.dir"} {
				found := misreadings(key+"="+value, config.Options{})
				if len(found) != 1 {
					t.Errorf("%s=%q: got %+v, want one misread directory", key, value, found)
				}
				for _, got := range found {
					if got.Cause != cause || got.Key != key || got.Pos.Line != 1 || !strings.Contains(got.Hint, key) {
						t.Errorf("%s=%q: got %+v, want cause %d on line 1", key, value, got, cause)
					}
				}
			}
		}
	}
}

// A node that has its data in an oddly named directory must still get another disk.
func TestMisreadPathConcernsOnlyItsEntry(t *testing.T) {
	values := []string{`/ok,"/a"`, `/ok,C:\a`, "/ok,/a # disks", "/ok,\\\n/a\\\nmy.plugin=1", "/ok, # none"}
	for _, value := range values {
		found := misreadings("log.dirs="+value, config.Options{})
		if _, isMisread := found["/ok"]; isMisread || len(found) != 1 {
			t.Errorf("log.dirs=%q: got %+v, want only the second directory", value, found)
		}
	}
}

func TestIntendedPaths(t *testing.T) {
	options := config.Options{Env: func(string) (string, bool) { return "/data", true }}
	const provider = "\nconfig.providers=env\n" +
		"config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider"

	for _, value := range []string{
		"data", "./data", "../data", "/tmp/kafka-logs", "/a, /b ", "/a,\\\n  /b", "a.b,\\\n  c.d",
		"/Volumes/My Disk/kafka",
		`/my\ disk`, "/home/o'brien/kafka", "/mnt/zone=a/kafka", "/mnt/disk#1", "/mnt/disk[1]", "/mnt/disk(1)/a+b@c",
		"/dev/disk/pci-0000:00:1f.2/kafka", "/mnt/50%/kafka", "/data/null", "/mnt/backup~", "//host/c$/kafka",
		"C:/kafka", `C\:/kafka`, `C:\\kafka\\data`, "C:/PROGRA~1/kafka", "C:/Program Files (x86)/kafka", "/C:/kafka",
		`/mnt/donn\u00e9es`, "/mnt/donn\xe9es", `/mnt/\u6570\u636e`, "${env:DATA}/kafka",
	} {
		if found := misreadings("log.dirs="+value+provider, options); len(found) > 0 {
			t.Errorf("log.dirs=%q: got %+v, want no mistake", value, found)
		}
	}

	// An override is neither decoded nor unescaped.
	for _, value := range []string{"/mnt/données", `C:\kafka\data`} {
		options.Overrides = []config.Property{{Key: "log.dirs", Value: value}}
		if found := misreadings(`log.dirs="C:\a"`, options); len(found) > 0 {
			t.Errorf("--override log.dirs=%q: got %+v, want no mistake", value, found)
		}
	}
}

func TestIgnoredDirectoryKey(t *testing.T) {
	const defaultDir = "/tmp/kafka-logs"
	image := config.Options{HasImageLogDirs: true}
	overriddenImage := image
	overriddenImage.Overrides = []config.Property{{Key: "log.dirs", Value: "/i"}}

	tests := []struct {
		settings          string
		options           config.Options
		wantDir, wantHint string // empty if nothing is misread
	}{
		{settings: "log.dris=/a", wantDir: defaultDir, wantHint: "rename log.dris to log.dirs"},
		{settings: "logs.dir=/a", wantDir: defaultDir, wantHint: "to log.dirs"},
		{settings: "logdir=/a", wantDir: defaultDir, wantHint: "to log.dirs"},
		{settings: "LOG_DIRS=/a", wantDir: defaultDir, wantHint: "to log.dirs"},
		{settings: "KAFKA_LOG_DIRS=/a", wantDir: defaultDir, wantHint: "to log.dirs"},
		{settings: "cfg.log.dirs=/a", wantDir: defaultDir, wantHint: "to log.dirs"},
		{settings: "log.dris=/a\nmetadata.log.dir=/m", wantDir: defaultDir, wantHint: "to log.dirs"},
		{settings: "log.dris=/a\nlog.dirs=/i", options: image, wantDir: "/i", wantHint: "to log.dirs"},
		{settings: "log.dris=/a\nlog.dir=/b", wantDir: "/b", wantHint: "to log.dirs"},
		{settings: "metadata.log.dirs=/m\nprocess.roles=controller", wantDir: defaultDir, wantHint: "metadata.log.dir"},
		{settings: "metadata.log.dirs=/m\nlog.dirs=/a,/b", wantDir: "/a", wantHint: "to metadata.log.dir"},
		{settings: "metadata.dir=/m\nlog.dirs=/a", wantDir: "/a", wantHint: "to metadata.log.dir"},
		{settings: "\u00a0\u00a0log.dirs=/a", wantDir: defaultDir, wantHint: "line of log.dirs again"},
		{settings: "log.dirs\u00a0=/a", wantDir: defaultDir, wantHint: "line of log.dirs again"},
		{settings: "\ufefflog.dirs=/a", wantDir: defaultDir, wantHint: "byte order mark"},
		{settings: "broker.rack=a\\\nlog.dirs=/a", wantDir: defaultDir, wantHint: "new line with log.dirs"},
		{settings: "export log.dirs=/a", wantDir: defaultDir, wantHint: "new line with log.dirs"},
		{settings: "log.dirs=/a\nbroker.rack=ametadata.log.dir=/m", wantDir: "/a", wantHint: "with metadata.log.dir"},

		{settings: "num.io.threds=1"},
		{settings: "kafka.logs.dir=/a\nconfluent.log.dirs=/a\ngc.log.dir=/a\nopts=-Dgc.log.dir=/a"},
		{settings: "\ufeff#log.dirs=/a"},
		{settings: "log.dris=/a\nlog.dirs=" + defaultDir},
		{settings: "logs.dir=/var/log/kafka\nlog.dirs=/a"},
		{settings: "log.dris=/a\nlog.dirs=/i", options: overriddenImage},
		{settings: "log.dris=/a\nmetadata.log.dir=/m\nprocess.roles=controller"},
		{settings: "metadata.log.dirs=/m\nmetadata.log.dir=/m"},
	}
	for _, tt := range tests {
		found := misreadings(tt.settings, tt.options)
		got := found[tt.wantDir]
		delete(found, tt.wantDir)
		isAsExpected := tt.wantDir == "" || got.Cause == config.IgnoredKey && strings.Contains(got.Hint, tt.wantHint)
		if !isAsExpected || len(found) > 0 {
			t.Errorf("%q: got %+v and %+v, want the hint %q for %q", tt.settings, got, found, tt.wantHint, tt.wantDir)
		}
	}
}
