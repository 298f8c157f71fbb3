package progress_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// configOptions reads a file for Kafka 3.9.
var configOptions = config.Options{File: "x.properties", Release: release.V3_9}

func TestReadConfigIdentifiesNode(t *testing.T) {
	tests := []struct {
		name           string
		text           string
		wantID         int32
		wantMode       zkmigration.Mode
		wantBroker     bool
		wantController bool
	}{
		{
			name:       "ZooKeeper",
			text:       "broker.id=1\nzookeeper.connect=a:1",
			wantID:     1,
			wantMode:   zkmigration.ZooKeeper,
			wantBroker: true,
		},
		{
			name:       "generated ID",
			text:       "zookeeper.connect=a:1",
			wantID:     -1,
			wantMode:   zkmigration.ZooKeeper,
			wantBroker: true,
		},
		{
			name:       "migrating",
			text:       "broker.id=1\nzookeeper.connect=a:1\nzookeeper.metadata.migration.enable=TRUE",
			wantID:     1,
			wantMode:   zkmigration.ZooKeeperMigrating,
			wantBroker: true,
		},
		{
			name:       "KRaft broker",
			text:       "process.roles=broker\nnode.id=2",
			wantID:     2,
			wantMode:   zkmigration.KRaft,
			wantBroker: true,
		},
		{
			name:           "controller",
			text:           "process.roles=controller\nnode.id=3",
			wantID:         3,
			wantMode:       zkmigration.KRaft,
			wantController: true,
		},
		{
			name:           "migrating controller",
			text:           "process.roles=controller\nnode.id=3\nzookeeper.metadata.migration.enable=true",
			wantID:         3,
			wantMode:       zkmigration.KRaftMigrating,
			wantController: true,
		},
		{
			name:       "KRaft broker ignores the migration setting",
			text:       "process.roles=broker\nnode.id=2\nzookeeper.metadata.migration.enable=true",
			wantID:     2,
			wantMode:   zkmigration.KRaft,
			wantBroker: true,
		},
		{
			name:           "combined node",
			text:           "process.roles=broker, controller\nnode.id=4",
			wantID:         4,
			wantMode:       zkmigration.KRaft,
			wantBroker:     true,
			wantController: true,
		},
		{
			name:       "migration disabled",
			text:       "broker.id=1\nzookeeper.metadata.migration.enable=false",
			wantID:     1,
			wantMode:   zkmigration.ZooKeeper,
			wantBroker: true,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got, err := zkmigration.ReadConfig([]byte(test.text), configOptions)
			if err != nil {
				t.Fatal(err)
			}
			assertEqual(t, "ID", got.ID, test.wantID)
			assertEqual(t, "Mode", got.Mode, test.wantMode)
			assertEqual(t, "Broker", got.Broker, test.wantBroker)
			assertEqual(t, "Controller", got.Controller, test.wantController)
		})
	}
}

func TestReadConfigReportsSyntaxError(t *testing.T) {
	const want = `x.properties:2: Malformed \uxxxx encoding.`
	_, err := zkmigration.ReadConfig([]byte("a=1\nbroker.id=\\u12"), configOptions)
	if err == nil || err.Error() != want {
		t.Errorf("error = %v, want %s", err, want)
	}
}

func TestReadConfigResolvesProviderReferences(t *testing.T) {
	const text = `broker.id=${env:ID}
zookeeper.connect=zk:1
zookeeper.metadata.migration.enable=${env:FLAG}
controller.quorum.voters=3000@h:1
controller.listener.names=C
listener.security.protocol.map=C:PLAINTEXT,PLAINTEXT:PLAINTEXT
` + envProvider + "\n" + envProviderClass + "\n"

	t.Run("with the environment", func(t *testing.T) {
		environment := map[string]string{"ID": "7", "FLAG": "true"}
		opts := configOptions
		opts.Env = func(name string) (string, bool) {
			value, ok := environment[name]
			return value, ok
		}

		got, err := zkmigration.ReadConfig([]byte(text), opts)
		if err != nil {
			t.Fatal(err)
		}
		assertEqual(t, "ID", got.ID, 7)
		assertEqual(t, "MigrationEnabled", got.MigrationEnabled, true)
		assertEqual(t, "Mode", got.Mode, zkmigration.ZooKeeperMigrating)
	})

	t.Run("without the environment", func(t *testing.T) {
		got, err := zkmigration.ReadConfig([]byte(text), configOptions)
		if err != nil {
			t.Fatal(err)
		}
		assertEqual(t, "ID", got.ID, -1)
		assertEqual(t, "MigrationEnabled", got.MigrationEnabled, false)
	})
}

// FuzzReadConfig verifies that no report reveals the secrets of a configuration.
func FuzzReadConfig(f *testing.F) {
	fsys := migrationCorpus(f)
	for _, name := range []string{zkBroker, migratingBroker, kraftBroker, migratingController, plainController} {
		f.Add(fsys[name].Data)
	}
	f.Add([]byte("process.roles=\nbroker.id=x\nzookeeper.metadata.migration.enable=\\u12"))

	const (
		secret         = "s3cr3t-Of-The-Lab"
		secretSettings = "\nbroker.id=1\npassword.encoder.secret=" + secret + "\nssl.key.password=" + secret + "\n"
	)
	f.Fuzz(func(t *testing.T, text []byte) {
		if strings.Contains(string(text), secret) {
			t.Skip("the input could put the secret into a setting that is printed")
		}
		parsed, err := zkmigration.ReadConfig(append(text, secretSettings...), configOptions)
		if err != nil {
			return // An unreadable file does not lead to a report.
		}

		logsByStage := [][]*metalog.Log{
			nil,
			newLog(t).metadataVersion(level39).state(statePreMigration).logs(),
			newLog(t).metadataVersion(level39).state(stateMigration).zkBroker(1).logs(),
			newLog(t).metadataVersion(level39).state(statePostMigration).logs(),
		}
		for _, logs := range logsByStage {
			report := examine(t, zkmigration.Input{Logs: logs, Configs: []*zkmigration.Config{parsed}})
			assertOmits(t, fmt.Sprintf("%+v", report), secret)
		}
	})
}
