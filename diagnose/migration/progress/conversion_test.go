package progress_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/diagnose/migration/progress"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// The fix for a broker in ZooKeeper mode lists exactly the edits that its file needs.
func TestConversionAdvice(t *testing.T) {
	// The line numbers refer to the file migratingBroker. An appended line is line 24.
	tests := map[string]struct {
		edits    []string // to the broker's file: "-key" removes a key, and "key=value" appends a line
		hasACLs  bool     // the metadata log contains an ACL
		want     []string // substrings that the fix must contain
		unwanted []string // substrings that the fix must not contain
	}{
		"unmodified configuration": {
			want: []string{
				"Add process.roles=broker. " +
					"Rename broker.id to node.id (broker1.stage2-migrating.properties:1). " +
					"Remove zookeeper.connect (line 2), inter.broker.protocol.version (line 4), " +
					"zookeeper.metadata.migration.enable (line 22). " +
					"Set " + kraftAuthorizer + " (broker1.stage2-migrating.properties:6)",
			},
			unwanted: []string{"Add controller."},
		},
		"node.id is already set": {edits: []string{"node.id=1"}, unwanted: []string{"Rename broker.id"}},
		"no voters": {
			edits: []string{"-controller.quorum.voters"},
			want:  []string{"Add controller.quorum.voters."},
		},
		"bootstrap servers instead of voters": {
			edits:    []string{"-controller.quorum.voters", "controller.quorum.bootstrap.servers=h:1"},
			unwanted: []string{"Add controller.quorum.voters"},
		},
		"no listener names": {
			edits:    []string{"-controller.listener.names"},
			want:     []string{"Add controller.listener.names."},
			unwanted: []string{"Add controller.quorum"},
		},
		"control plane listener": {
			edits: []string{"control.plane.listener.name=X"},
			want:  []string{"control.plane.listener.name (line 24)"},
		},
		"TLS to ZooKeeper": {
			edits: []string{"zookeeper.ssl.client.enable=true"},
			want:  []string{"zookeeper.ssl.client.enable (line 24)"},
		},
		"no authorizer": {
			edits:    []string{"-authorizer.class.name"},
			hasACLs:  true,
			unwanted: []string{"authorizer"},
		},
		"custom authorizer": {
			edits:    []string{"authorizer.class.name=com.example.A"},
			hasACLs:  true,
			unwanted: []string{"authorizer"},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			l := atStage(t, zkmigration.DualWrite)
			if test.hasACLs {
				l.add(aclRecord())
			}

			fix := conversionFix(t, examineLog(t, l, append(configSpec{migratingBroker}, test.edits...)))
			assertContains(t, fix, test.want...)
			assertOmits(t, fix, test.unwanted...)
		})
	}
}

// conversionFix returns the fix for the first broker that still runs in ZooKeeper mode.
func conversionFix(t *testing.T, report *progress.Report) string {
	t.Helper()
	return requireFinding(t, report.Blockers(), "migration-broker-on-zookeeper").Fix.Text
}

// Without a configuration, ACLs in the log show that the broker needs an authorizer.
func TestConversionAdviceWithoutConfig(t *testing.T) {
	const setAuthorizer = "Set " + kraftAuthorizer

	withoutACLs := conversionFix(t, examineLog(t, atStage(t, zkmigration.DualWrite)))
	assertOmits(t, withoutACLs, setAuthorizer)

	logWithACL := atStage(t, zkmigration.DualWrite).add(aclRecord())
	withACLs := conversionFix(t, examineLog(t, logWithACL))
	assertEqual(t, "fix with ACLs", withACLs, strings.Replace(withoutACLs, "Check", setAuthorizer+". Check", 1))
}

func TestConversionAdviceForConvertedConfig(t *testing.T) {
	const restartOnly = "Restart the broker; broker1.stage3-kraft.properties is already configured for KRaft."

	t.Run("valid configuration", func(t *testing.T) {
		report := examineLog(t, atStage(t, zkmigration.DualWrite), configSpec{kraftBroker})
		assertEqual(t, "fix", conversionFix(t, report), restartOnly)
		assertEqual(t, "len(Blockers)", len(report.Blockers()), 1)
	})

	// A broker that would fail to start must not be restarted.
	t.Run("invalid configuration", func(t *testing.T) {
		report := examineLog(t, atStage(t, zkmigration.DualWrite), configSpec{kraftBroker, "num.io.threads=0"})
		assertOmits(t, conversionFix(t, report), restartOnly)
	})
}

// listenerMapping is how a fix names a missing entry in listener.security.protocol.map.
const listenerMapping = "the controllers' listener in listener.security.protocol.map"

// The fix for an unprepared broker lists exactly the settings that it lacks.
func TestMissingMigrationSettings(t *testing.T) {
	tests := []struct {
		name            string
		brokerEdits     []string
		controllerEdits []string
		want            string
	}{
		{
			name: "nothing is set",
			want: enableMigration + ", controller.quorum.voters, controller.listener.names, " + listenerMapping,
		},
		{
			name:        "voters are set",
			brokerEdits: []string{"controller.quorum.voters=3000@h:1"},
			want:        enableMigration + ", controller.listener.names, " + listenerMapping,
		},
		{
			name:        "bootstrap servers are set",
			brokerEdits: []string{"controller.quorum.bootstrap.servers=h:1"},
			want:        enableMigration + ", controller.listener.names, " + listenerMapping,
		},
		{
			name:        "listener names are set",
			brokerEdits: []string{"controller.listener.names=CONTROLLER"},
			want:        enableMigration + ", controller.quorum.voters, " + listenerMapping,
		},
		{
			name:        "the listener is mapped",
			brokerEdits: []string{"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SSL"},
			want:        enableMigration + ", controller.quorum.voters, controller.listener.names",
		},
		{
			name:        "another listener is mapped",
			brokerEdits: []string{"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,QUORUM:SSL"},
			want:        enableMigration + ", controller.quorum.voters, controller.listener.names, " + listenerMapping,
		},
		{
			name:            "a listener named after a protocol",
			controllerEdits: []string{"controller.listener.names=SSL"},
			want:            enableMigration + ", controller.quorum.voters, controller.listener.names",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			report := examineLog(t, atStage(t, zkmigration.PreMigration),
				append(configSpec{zkBroker}, test.brokerEdits...),
				append(configSpec{migratingController}, test.controllerEdits...))
			assertSuffix(t, preparationFix(t, report), "settings: "+test.want+". Restart the broker.")
		})
	}
}

// Without a controller's configuration, the name of its listener is unknown, so any
// protocol map is assumed to contain it.
func TestMissingMigrationSettingsWithoutControllerConfig(t *testing.T) {
	t.Run("no protocol map", func(t *testing.T) {
		report := examineLog(t, atStage(t, zkmigration.PreMigration), configSpec{zkBroker})
		assertContains(t, preparationFix(t, report), listenerMapping)
	})

	t.Run("any protocol map", func(t *testing.T) {
		withMap := configSpec{zkBroker, "listener.security.protocol.map=PLAINTEXT:PLAINTEXT"}
		report := examineLog(t, atStage(t, zkmigration.PreMigration), withMap)
		assertOmits(t, preparationFix(t, report), listenerMapping)
	})
}

// preparationFix returns the fix for the first broker that lacks the migration settings.
func preparationFix(t *testing.T, report *progress.Report) string {
	t.Helper()
	return requireFinding(t, report.Blockers(), "migration-broker-not-prepared").Fix.Text
}

// A restart is advised only if the broker can register with its current configuration.
func TestAdviceForUnregisteredBroker(t *testing.T) {
	const (
		restart   = "Restart the broker to apply its migration settings"
		fixConfig = "Fix the broker's configuration"
	)
	tests := []struct {
		name       string
		addedLine  string
		wantPrefix string
	}{
		{name: "harmless unknown setting", addedLine: "x=1", wantPrefix: restart},
		{name: "mismatched protocol version", addedLine: ibpIs + "3.8", wantPrefix: fixConfig},
		{name: "invalid setting", addedLine: "num.io.threads=0", wantPrefix: fixConfig},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			report := examineLog(t, atStage(t, zkmigration.PreMigration), configSpec{migratingBroker, test.addedLine})
			blocker := requireFinding(t, report.Blockers(), "migration-broker-not-registered")
			assertPrefix(t, blocker.Fix.Text, test.wantPrefix)
		})
	}
}

func TestAdviceForUnreadyController(t *testing.T) {
	tests := []struct {
		name    string
		configs []configSpec
		want    string
	}{
		{
			name: "no configuration",
			want: "Set zookeeper.metadata.migration.enable=true and zookeeper.connect on the controller. " +
				"Restart the controller.",
		},
		{
			name:    "migration disabled",
			configs: []configSpec{{plainController}},
			want: "Add zookeeper.metadata.migration.enable=true and zookeeper.connect to " +
				"controller3000.properties. Restart the controller.",
		},
		{
			name:    "migration enabled",
			configs: []configSpec{{migratingController}},
			want: "Restart the controller, because controller3000.stage1to3-migration.properties already " +
				"enables the migration. If the problem remains, look for errors in its server log.",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			l := newLog(t).metadataVersion(level39).state(statePreMigration).unreadyController(controllerID)
			report := examineLog(t, l, test.configs...)
			blocker := requireFinding(t, report.Blockers(), "migration-controller-not-ready")
			assertEqual(t, "fix", blocker.Fix.Text, test.want)
		})
	}
}

// Without inter.broker.protocol.version, a broker uses the default of its release. The
// default of Kafka 3.8 differs from the log's metadata.version, which is 3.9.
func TestDefaultProtocolVersionDependsOnRelease(t *testing.T) {
	withoutProtocol := configSpec{migratingBroker, "-inter.broker.protocol.version"}
	report := examine(t, zkmigration.Input{
		Logs:    atStage(t, zkmigration.PreMigration).logs(),
		Configs: readConfigsFor(t, migrationCorpus(t), release.V3_8, withoutProtocol),
		Release: release.V3_8,
	})
	requireFinding(t, report.Blockers(), "migration-ibp-differs")
}
