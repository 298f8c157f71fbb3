package migration_test

// controllerCases lists the cases of TestEveryRule for the rules about controllers.
var controllerCases = map[string]ruleCases{
	"controller-flag-missing": {
		raised: []situation{
			{name: "no flag", stages: atNone, configs: []configSpec{{zkBroker}, {plainController}}},
			{
				name:    "the flag is off",
				stages:  atPreMigration,
				configs: []configSpec{{migratingController, "zookeeper.metadata.migration.enable=false"}},
			},
		},
		notRaised: []situation{
			{name: "the flag", stages: atPreMigration, configs: []configSpec{{migratingController}}},
			{
				name:    "the flag in capitals",
				stages:  atPreMigration,
				configs: []configSpec{{migratingController, "zookeeper.metadata.migration.enable=TRUE"}},
			},
			{
				name:   "a flag from a config provider",
				stages: atPreMigration,
				configs: []configSpec{
					{
						migratingController,
						"zookeeper.metadata.migration.enable=${env:FLAG}",
						envProvider,
						envProviderClass,
					},
				},
			},
			{
				name:    "no migration",
				stages:  atNone,
				log:     bootstrapInKRaft,
				configs: []configSpec{{plainController}},
			},
			{name: "a broker", stages: atPreMigration, configs: []configSpec{{kraftBroker}}},
		},
	},
	"controller-combined": {
		raised: []situation{
			{
				name:    "both roles",
				stages:  atNone,
				configs: []configSpec{{zkBroker}, {migratingController, "process.roles=broker,controller"}},
			},
			{
				name:    "both roles",
				stages:  atPreMigration,
				configs: []configSpec{{migratingController, "process.roles=controller , broker"}},
			},
		},
		notRaised: []situation{
			{
				name:    "one role",
				stages:  atPreMigration,
				configs: []configSpec{{migratingController}, {kraftBroker}, {migratingBroker}},
			},
			{
				name:    "no migration",
				stages:  atNone,
				log:     bootstrapInKRaft,
				configs: []configSpec{{plainController, "process.roles=broker,controller"}},
			},
			{
				name:    "the copy is done",
				stages:  atDualWrite,
				configs: []configSpec{{migratingController, "process.roles=broker,controller"}},
			},
		},
	},
	"controller-not-registered": {
		raised: []situation{
			{
				name:   "two of three",
				stages: atPreMigration,
				configs: []configSpec{
					{migratingController, "controller.quorum.voters=3000@h:1,3001@h:1,3002@h:1"},
				},
			},
		},
		notRaised: []situation{
			{name: "all of one", stages: atPreMigration, configs: []configSpec{{migratingController}}},
			{
				name:    "all of two",
				stages:  atPreMigration,
				log:     func(l *logBuilder) { l.readyController(3001) },
				configs: []configSpec{{migratingController, "controller.quorum.voters=3000@h:1,3001@h:1"}},
			},
			{
				name:    "before controllers registered",
				stages:  atPreMigration,
				log:     func(l *logBuilder) { l.metadataVersion(level36) },
				configs: []configSpec{{migratingController, "controller.quorum.voters=3000@h:1,3001@h:1"}},
			},
			{
				name:    "the copy is done",
				stages:  atDualWrite,
				configs: []configSpec{{migratingController, "controller.quorum.voters=3000@h:1,3001@h:1"}},
			},
		},
	},
	"controller-not-ready": {
		raised: []situation{
			{
				name:   "zkMigrationReady is false",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.unreadyController(3000) },
			},
		},
		notRaised: []situation{
			{name: "zkMigrationReady is true", stages: atPreMigration},
			{name: "an observer", stages: atPreMigration, log: func(l *logBuilder) { l.unreadyController(3005) }},
		},
	},
	"controller-would-finalise": {
		raised: []situation{
			{
				name:    "a configuration without the flag",
				stages:  atDualWrite,
				configs: []configSpec{{plainController}},
			},
			{
				name:   "a registration without it",
				stages: atDualWrite,
				log:    func(l *logBuilder) { l.unreadyController(3000) },
			},
		},
		notRaised: []situation{
			{name: "the flag is there", stages: atDualWrite, configs: []configSpec{{migratingController}}},
			{
				name:    "an observer",
				stages:  atDualWrite,
				configs: []configSpec{{plainController, "node.id=3005"}},
			},
			{
				name:    "all brokers have left",
				stages:  atDualWrite,
				log:     convertBroker,
				configs: []configSpec{{plainController}},
			},
			{
				name:   "a flag from a config provider",
				stages: atDualWrite,
				configs: []configSpec{
					{
						migratingController,
						"zookeeper.metadata.migration.enable=${env:FLAG}",
						envProvider,
						envProviderClass,
					},
				},
			},
		},
	},
	"finalising-has-begun": {
		raised: []situation{
			{
				name:    "a configuration without the flag",
				stages:  atDualWrite,
				log:     convertBroker,
				configs: []configSpec{{plainController}},
			},
			{
				name:   "a registration without it",
				stages: atDualWrite,
				log:    func(l *logBuilder) { l.kraftBroker(1).unreadyController(3000) },
			},
		},
		notRaised: []situation{
			{
				name:    "the flag is there",
				stages:  atDualWrite,
				log:     convertBroker,
				configs: []configSpec{{migratingController}},
			},
			{name: "a broker is on ZooKeeper", stages: atDualWrite, configs: []configSpec{{plainController}}},
			{
				name:    "already finalized",
				stages:  atFinalised,
				log:     convertBroker,
				configs: []configSpec{{plainController}},
			},
		},
	},
	"encoder-secret-missing": {
		raised: []situation{
			{
				name:    "not set on the controller",
				stages:  atNone,
				configs: []configSpec{{zkBroker}, {migratingController, "-password.encoder.secret"}},
			},
			{
				name:   "a different value",
				stages: atPreMigration,
				configs: []configSpec{
					{migratingBroker},
					{migratingController, "password.encoder.secret=other"},
				},
			},
		},
		notRaised: []situation{
			{
				name:    "the same",
				stages:  atPreMigration,
				configs: []configSpec{{migratingBroker}, {migratingController}},
			},
			{
				name:    "brokers have none",
				stages:  atPreMigration,
				configs: []configSpec{{migratingBroker, "-password.encoder.secret"}, {migratingController}},
			},
			{
				name:    "a controller without the flag",
				stages:  atPreMigration,
				configs: []configSpec{{migratingBroker}, {plainController}},
			},
			{
				name:   "a value from a config provider",
				stages: atPreMigration,
				configs: []configSpec{
					{migratingBroker},
					{
						migratingController,
						"password.encoder.secret=${env:SECRET}",
						envProvider,
						envProviderClass,
					},
				},
			},
		},
	},
	"controller-authorizer-missing": {
		raised: []situation{
			{
				name:    "not set on the controller",
				stages:  atNone,
				configs: []configSpec{{zkBroker}, {migratingController, "-authorizer.class.name"}},
			},
			{
				name:    "not set on the controller",
				stages:  duringMigration,
				configs: []configSpec{{migratingBroker}, {migratingController, "-authorizer.class.name"}},
			},
		},
		notRaised: []situation{
			{
				name:    "set on both",
				stages:  duringMigration,
				configs: []configSpec{{migratingBroker}, {migratingController}},
			},
			{
				name:   "brokers have none",
				stages: duringMigration,
				configs: []configSpec{
					{migratingBroker, "-authorizer.class.name"},
					{migratingController, "-authorizer.class.name"},
				},
			},
			{
				name:    "only a KRaft broker has an authorizer",
				stages:  atDualWrite,
				configs: []configSpec{{kraftBroker}, {migratingController, "-authorizer.class.name"}},
			},
			{
				name:    "it is a broker that has none",
				stages:  duringMigration,
				configs: []configSpec{{migratingBroker}, {kraftBroker, "-authorizer.class.name"}},
			},
		},
	},
	"zookeeper-leftover": {
		raised: []situation{
			{
				name:    "on a broker",
				stages:  afterCopy,
				configs: []configSpec{{kraftBroker, "zookeeper.connect=h:1"}},
			},
			{
				name:    "on a controller",
				stages:  atFinalised,
				configs: []configSpec{{plainController, "zookeeper.connect=h:1"}},
			},
			{
				name:    "the flag",
				stages:  atFinalised,
				configs: []configSpec{{plainController, "zookeeper.metadata.migration.enable=false"}},
			},
		},
		notRaised: []situation{
			{
				name:    "a controller with the migration enabled",
				stages:  atDualWrite,
				configs: []configSpec{{migratingController}},
			},
			{name: "a broker on ZooKeeper", stages: afterCopy, configs: []configSpec{{migratingBroker}}},
			{name: "cleaned", stages: atFinalised, configs: []configSpec{{kraftBroker}, {plainController}}},
		},
	},
}
