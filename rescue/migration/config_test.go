package migration_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/rescue/migration"
)

// configOptions reads a file for Kafka 3.9.
var configOptions = config.Options{File: "x.properties", Release: release.V3_9}

func TestReadConfigIdentifiesNode(t *testing.T) {
	tests := []struct {
		name         string
		text         string
		id           int32
		mode         migration.Mode
		isBroker     bool
		isController bool
	}{
		{
			name:     "ZooKeeper",
			text:     "broker.id=1\nzookeeper.connect=a:1",
			id:       1,
			mode:     migration.ZooKeeper,
			isBroker: true,
		},
		{
			name:     "generated ID",
			text:     "zookeeper.connect=a:1",
			id:       -1,
			mode:     migration.ZooKeeper,
			isBroker: true,
		},
		{
			name:     "migrating",
			text:     "broker.id=1\nzookeeper.connect=a:1\nzookeeper.metadata.migration.enable=TRUE",
			id:       1,
			mode:     migration.ZooKeeperMigrating,
			isBroker: true,
		},
		{
			name:     "KRaft broker",
			text:     "process.roles=broker\nnode.id=2",
			id:       2,
			mode:     migration.KRaft,
			isBroker: true,
		},
		{
			name:         "controller",
			text:         "process.roles=controller\nnode.id=3",
			id:           3,
			mode:         migration.KRaft,
			isController: true,
		},
		{
			name:         "migrating controller",
			text:         "process.roles=controller\nnode.id=3\nzookeeper.metadata.migration.enable=true",
			id:           3,
			mode:         migration.KRaftMigrating,
			isController: true,
		},
		{
			name:     "KRaft broker, flag",
			text:     "process.roles=broker\nnode.id=2\nzookeeper.metadata.migration.enable=true",
			id:       2,
			mode:     migration.KRaft,
			isBroker: true,
		},
		{
			name:         "combined node",
			text:         "process.roles=broker, controller\nnode.id=4",
			id:           4,
			mode:         migration.KRaft,
			isBroker:     true,
			isController: true,
		},
		{
			name:     "migration disabled",
			text:     "broker.id=1\nzookeeper.metadata.migration.enable=false",
			id:       1,
			mode:     migration.ZooKeeper,
			isBroker: true,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got, err := migration.ReadConfig([]byte(test.text), configOptions)
			if err != nil {
				t.Fatal(err)
			}
			assertEqual(t, "ID", got.ID, test.id)
			assertEqual(t, "Mode", got.Mode, test.mode)
			assertEqual(t, "Broker", got.Broker, test.isBroker)
			assertEqual(t, "Controller", got.Controller, test.isController)
		})
	}
}

func TestReadConfigRejectsOtherFiles(t *testing.T) {
	textByName := map[string]string{
		"empty file":    "",
		"ZooKeeper":     "dataDir=/zk\nclientPort=2181",
		"Kafka Connect": "bootstrap.servers=a:1\ngroup.id=x",
	}
	for name, text := range textByName {
		if _, err := migration.ReadConfig([]byte(text), configOptions); !errors.Is(err, migration.ErrNotNodeConfig) {
			t.Errorf("%s: error = %v, want %v", name, err, migration.ErrNotNodeConfig)
		}
	}
}

func TestReadConfigReportsSyntaxError(t *testing.T) {
	const want = `x.properties:2: Malformed \uxxxx encoding.`
	_, err := migration.ReadConfig([]byte("a=1\nbroker.id=\\u12"), configOptions)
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

		got, err := migration.ReadConfig([]byte(text), opts)
		if err != nil {
			t.Fatal(err)
		}
		assertEqual(t, "ID", got.ID, 7)
		assertEqual(t, "MigrationEnabled", got.MigrationEnabled, true)
		assertEqual(t, "Mode", got.Mode, migration.ZooKeeperMigrating)
	})

	t.Run("without the environment", func(t *testing.T) {
		got, err := migration.ReadConfig([]byte(text), configOptions)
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

	const secret = "s3cr3t-Of-The-Lab"
	f.Fuzz(func(t *testing.T, text []byte) {
		if strings.Contains(string(text), secret) {
			t.Skip()
		}
		text = append(text, "\nbroker.id=1\npassword.encoder.secret="+secret+"\nssl.key.password="+secret+"\n"...)
		parsed, err := migration.ReadConfig(text, configOptions)
		if err != nil {
			return
		}

		logsByStage := [][]*metalog.Log{
			nil,
			newLog(t).metadataVersion(level39).state(statePreMigration).logs(),
			newLog(t).metadataVersion(level39).state(stateMigration).zkBroker(1).logs(),
			newLog(t).metadataVersion(level39).state(statePostMigration).logs(),
		}
		for _, logs := range logsByStage {
			report := examine(t, migration.Input{Logs: logs, Configs: []*migration.Config{parsed}})
			assertOmits(t, fmt.Sprintf("%+v", report), secret)
		}
	})
}
