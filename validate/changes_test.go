package validate_test

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/fixes"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/find"
)

const staticVoters = "controller.quorum.voters=1@c1:9093,2@c2:9093,3@c3:9093"

// propertiesCluster has controllers 1 to 3 and brokers 11 and 12.
func propertiesCluster() memoryFS {
	const common = staticVoters + "\ncontroller.listener.names=CONTROLLER\nlog.dirs=/data\n" +
		"listener.security.protocol.map=CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT,OTHER:PLAINTEXT\n"

	files := memoryFS{}
	for id := 1; id <= 3; id++ {
		files[fmt.Sprintf("c%d.properties", id)] = fmt.Sprintf(
			"process.roles=controller\nnode.id=%d\nlisteners=CONTROLLER://c%[1]d:9093\n", id) + common
	}
	for id := 11; id <= 12; id++ {
		files[fmt.Sprintf("b%d.properties", id)] = fmt.Sprintf("process.roles=broker\nnode.id=%d\n"+
			"listeners=INTERNAL://b%[1]d:9092,OTHER://b%[1]d:9094\ninter.broker.listener.name=INTERNAL\n", id) + common
	}
	return files
}

var composeCluster = memoryFS{"compose.yaml": `services:
  kafka:
    image: apache/kafka:4.1.0
    volumes: [store:/var/lib/kafka/data]
    environment:
      CLUSTER_ID: q1Sh-9_ISia_zwGINzRvyQ
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LOG_DIRS: /var/lib/kafka/data
volumes:
  store: {}
`}

var claimCluster = memoryFS{"kafka.yaml": `apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kafka, namespace: prod}
spec:
  replicas: 3
  template:
    spec:
      containers:
        - name: server
          image: apache/kafka:4.1.0
          command: [sh, -c, 'export KAFKA_NODE_ID=${HOSTNAME##*-}; exec /etc/kafka/docker/run']
          env:
            - {name: KAFKA_PROCESS_ROLES, value: 'broker,controller'}
            - {name: KAFKA_LISTENERS, value: 'PLAINTEXT://:9092,CONTROLLER://:9093'}
            - {name: KAFKA_CONTROLLER_LISTENER_NAMES, value: CONTROLLER}
            - {name: KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS, value: 'quorum:9093'}
            - {name: KAFKA_LOG_DIRS, value: /var/lib/kafka/data/kraft}
          volumeMounts: [{name: store, mountPath: /var/lib/kafka/data}]
  volumeClaimTemplates:
    - metadata: {name: store}
`}

var strimziCluster = memoryFS{"kafka.yaml": `apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: events}
spec:
  kafka:
    version: 4.1.0
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: quorum, labels: {strimzi.io/cluster: events}}
spec:
  replicas: 3
  roles: [controller]
  storage: {type: persistent-claim, size: 1Gi}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: east, labels: {strimzi.io/cluster: events}}
spec:
  replicas: 4
  roles: [broker]
  storage:
    type: jbod
    volumes:
      - {id: 0, type: persistent-claim, size: 9Gi}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: west, labels: {strimzi.io/cluster: events}}
spec: {replicas: 2, roles: [broker], storage: {type: persistent-claim, size: 5Gi}}
`}

// edit returns a copy of the files with replacements, which are pairs of old and new text.
func (m memoryFS) edit(replacements ...string) memoryFS {
	edited := memoryFS{}
	for name, text := range m {
		edited[name] = strings.NewReplacer(replacements...).Replace(text)
	}
	return edited
}

// rename returns a copy of the files with replacements in their names.
func (m memoryFS) rename(replacements ...string) memoryFS {
	renamed := memoryFS{}
	for name, text := range m {
		renamed[strings.NewReplacer(replacements...).Replace(name)] = text
	}
	return renamed
}

// below returns the files in a directory, together with the other files.
func (m memoryFS) below(dir string, others memoryFS) memoryFS {
	all := memoryFS{}
	maps.Copy(all, others)
	for name, text := range m {
		all[dir+"/"+name] = text
	}
	return all
}

// findChanges returns the findings about the changes from base to head.
func findChanges(t *testing.T, base, head memoryFS) []finding.Finding {
	t.Helper()
	return slices.DeleteFunc(reviewChange(t, base, head).Findings, func(f finding.Finding) bool {
		return !strings.Contains(f.Fix.Text, "To accept this change")
	})
}

// reviewChange returns the report about head, with base as its previous version.
func reviewChange(t *testing.T, base, head memoryFS) *validate.Report {
	t.Helper()
	files := base.below("base", head.below("head", nil)).fs()
	found, err := find.Sources(files, nil, nil, []string{"head"})
	if err != nil {
		t.Fatal(err)
	}

	opts := validate.Options{Release: release.V4_1, Metas: found.Metas, NotChecked: found.NotChecked}
	opts.Base, err = find.ReadBase(files, files, nil, "base", []string{"head"})
	if err != nil {
		t.Fatal(err)
	}
	opts.Base.ReadSettings(files, "head/"+validate.SettingsName)
	return validate.Check(found.Sources, opts)
}

// withOverlays returns the files as a Kustomize base, with an overlay for each namespace.
func (m memoryFS) withOverlays(namespaces ...string) memoryFS {
	files := m.below("common", memoryFS{"common/kustomization.yaml": "resources: [kafka.yaml]\nnamespace: inner\n"})
	for i, name := range namespaces {
		files[fmt.Sprintf("env%d/kustomization.yaml", i)] = "resources: [../common]\nnamespace: " + name + "\n"
	}
	return files
}

func TestChangesThatCannotBeCompared(t *testing.T) {
	props := propertiesCluster()
	compose := composeCluster
	exiting := compose.edit("KAFKA_PROCESS_ROLES: broker,controller", "KAFKA_ZOOKEEPER_CONNECT: zk:2181",
		"KAFKA_CONTROLLER_", "UNUSED_")
	invalid := compose.edit("data]", "data")
	pods := claimCluster

	// want is a part of the first reason, or empty if everything can be compared.
	tests := []struct {
		name       string
		base, head memoryFS
		want       string
	}{
		{"no change", compose, compose, ""},
		{"new cluster", compose, pods.below("new", compose), ""},
		{"moved copies", pods.below("a", pods.below("b", nil)), pods.below("x/a", pods.below("x/b", nil)), ""},
		{"ambiguous copies", pods, pods.below("a", pods.below("b", nil)), "cannot determine which node"},
		{"invalid base", invalid, compose, "cannot read the previous version"},
		{"invalid head", compose, invalid, "files that were not checked"},
		{"unchanged node that exits", exiting, exiting, ""},
		{"repaired node", exiting, compose, "previous configuration is incomplete"},
		{"template", props, props.edit("id=12", "id={{ id }}"), "files that were not checked"},
		{"unknown replicas", pods, pods.edit("replicas: 3", "replicas: ${COUNT}"), "number of replicas"},
		{"default namespace", pods.edit("prod", "default"), pods.edit(", namespace: prod", ""), ""},
		{"unknown volume", compose, compose.edit("{}", "{name: '${NAME}'}"), "the same volume"},
		{"unknown version", compose, compose.edit("4.1.0", "latest"), "known in only one"},
		{"dropped resource", pods.withOverlays(), pods.withOverlays().edit("kafka.yaml", ""), "no kustomization"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var got string
			if skipped := reviewChange(t, test.base, test.head).NotChecked; len(skipped) > 0 {
				got = skipped[0].Because
				if isSetting := strings.Contains(got, "known in only one"); skipped[0].IsNode() == isSetting {
					t.Errorf("got %+v, want everything but a single setting to count as an unchecked node", skipped[0])
				}
			}
			if !strings.Contains(got, test.want) || test.want == "" && got != "" {
				t.Errorf("got the reason %q, want %q", got, test.want)
			}
			if changes := findChanges(t, test.base, test.head); len(changes) > 0 {
				t.Errorf("got %v, want no finding", changes)
			}
		})
	}
}

func TestChanges(t *testing.T) {
	props := propertiesCluster()
	dynamic := props.edit(staticVoters, "controller.quorum.bootstrap.servers=c1:9093,c2:9093,c3:9093")
	environments := props.below("prod", props.edit("@c", "@test-c", "://", "://test-").below("test", nil))
	withSettings := maps.Clone(props)
	withSettings[validate.SettingsName] = "profile: default\nkafka-version: \"4.2\"\n"
	compose := composeCluster
	zookeeper := compose.edit("KAFKA_PROCESS_ROLES: broker,controller", "KAFKA_ZOOKEEPER_CONNECT: zk:2181",
		"KAFKA_CONTROLLER_", "UNUSED_", "4.1.0", "3.9.1")
	bound := compose.edit("[store:", "[./data:")
	pods := claimCluster
	strimzi := strimziCluster
	const volume = "      - {id: 0, type: persistent-claim, size: 9Gi}\n"
	const secondVolume = "      - {id: 1, type: persistent-claim, size: 9Gi}\n"

	// The head is the base with the replacements in edit, unless it is set. want is FILE:LINE and the
	// start of the message of the only finding, or empty if the change is harmless.
	tests := []struct {
		name       string
		base, head memoryFS
		edit       []string
		want       string
		isWarning  bool
	}{
		{name: "node ID", base: props, edit: []string{"id=12", "id=13"}, want: "b12.properties:2 node.id changes"},
		{
			name: "node ID in a renamed file", base: props, head: props.edit("id=12", "id=13").rename("b12", "b13"),
			want: "b13.properties:2 node.id changes from 12 to 13",
		},
		{
			name: "node ID in one of two clusters", base: environments,
			edit: []string{"id=12\nlisteners=INTERNAL://test", "id=13\nlisteners=INTERNAL://test"},
			want: "test/b12.properties:2 node.id changes",
		},
		{name: "moved clusters", base: environments, head: environments.below("kafka", nil)},
		{name: "swapped file names", base: props, head: props.rename("b11", "b12", "b12", "b11")},
		{
			name: "replaced broker", base: props, edit: []string{"id=12", "id=13", "b12", "b13"},
			want: "b12.properties:7 no node uses directory /data of b12.properties",
		},
		{
			name: "directory of all nodes", base: props, edit: []string{"/data", "/disk"},
			want: "c1.properties:6 the node's storage",
		},
		{name: "unknown node ID", base: props, edit: []string{"id=12", "id=${env:ID}\nconfig.providers=env"}},
		{
			name: "metadata directory", base: props, edit: []string{"b12:9094\n", "b12:9094\nmetadata.log.dir=/meta\n"},
			want: "b12.properties:4 the metadata directory changes from /data to /meta",
		},
		{name: "added disk", base: props, edit: []string{"/data", "/data/,/more"}},
		{name: "temporary directory", base: props.edit("/data", "/tmp/a"), edit: []string{"/tmp/a", "/b", "=12", "=9"}},
		{
			name: "static voters", base: props, edit: []string{"c3:9093\nc", "c3:9093,4@c4:9093\nc"},
			want: "c1.properties:4 the static voters change from [1,2,3] to [1,2,3,4]",
		},
		{name: "order of voters", base: props, edit: []string{"1@c1:9093,2@c2:9093", "2@c2:9093,1@c1:9093"}},
		{name: "one voter's host", base: props, edit: []string{"c3:", "c4:"}},
		{
			name: "two voters' hosts", base: props, edit: []string{"c2:", "d2:", "c3:", "d3:"},
			want:      "c1.properties:4 2 of the 3 static voters",
			isWarning: true,
		},
		{name: "static to dynamic", base: props, head: dynamic, want: "c1.properties:4 the quorum changes"},
		{
			name: "deleted controller", base: dynamic, head: dynamic.rename("c3.properties", "c3.png"),
			want: "c1.properties:4 the change removes 1 controller [3]",
		},
		{
			name: "deleted broker", base: props, head: props.rename("b12.properties", "b12.png"),
			want: "b11.properties:7 no node uses directory /data of b12.properties",
		},
		{name: "controller as a template", base: dynamic, edit: []string{"node.id=3", "node.id={{ id }}"}},
		{
			name: "controller port", base: props, edit: []string{"9093", "9193"},
			want:      "c1.properties:3 the port of controller listener CONTROLLER changes from 9093 to 9193",
			isWarning: true,
		},
		{
			name: "controller port in a dynamic quorum", base: dynamic, edit: []string{"9093", "9193"},
			want:      "c1.properties:3 the port",
			isWarning: true,
		},
		{
			name: "controller listener name", base: props, edit: []string{"CONTROLLER", "QUORUM"},
			want:      "c1.properties:5 controller.listener.names changes",
			isWarning: true,
		},
		{
			name: "controller protocol", base: props, edit: []string{"CONTROLLER:PLAINTEXT", "CONTROLLER:SSL"},
			want:      "c1.properties:7 the protocol of listener CONTROLLER",
			isWarning: true,
		},
		{
			name: "inter-broker listener name", base: props, edit: []string{"INTERNAL", "REPLICATION"},
			want:      "b11.properties:4 the inter-broker listener changes",
			isWarning: true,
		},
		{
			name: "inter-broker protocol", base: props, edit: []string{"INTERNAL:PLAINTEXT", "INTERNAL:SSL"},
			want:      "b11.properties:8 the protocol of listener INTERNAL",
			isWarning: true,
		},
		{
			name: "version in the settings", base: withSettings, edit: []string{`"4.2"`, `"4.1"`},
			want: ".kraftctl.yaml:2 the version is downgraded from Kafka 4.2 to 4.1",
		},
		{name: "upgrade in the settings", base: withSettings, edit: []string{`"4.2"`, `"4.3"`}},
		{name: "inter-broker port", base: props, edit: []string{"9092", "9192"}},
		{name: "existing inter-broker listener", base: props, edit: []string{"name=INTERNAL", "name=OTHER"}},
		{name: "client listener", base: props, edit: []string{"OTHER:PLAINTEXT", "OTHER:SSL"}},

		{name: "cluster ID", base: compose, edit: []string{"q1Sh", "a1Sh"}, want: "compose.yaml:6 the cluster ID"},
		{name: "unknown cluster ID", base: compose, edit: []string{"q1Sh", "${ID}"}},
		{
			name: "ID of the only voter", base: compose, edit: []string{"ID: 1", "ID: 2", "1@", "2@"},
			want: "compose.yaml:7 node.id changes",
		},
		{name: "volume", base: compose, edit: []string{"store", "disk"}, want: "compose.yaml:4 the node's storage"},
		{
			name: "volume in a renamed file and service", base: compose,
			head: compose.edit("store", "disk", "  kafka:", "  broker:").rename("compose", "docker-compose"),
			want: "docker-compose.yaml:4 no node uses volume store",
		},
		{
			name: "name of the volume", base: compose, edit: []string{"{}", "{name: other}"},
			want: "compose.yaml:4 the node's storage changes from volume store to volume other",
		},
		{name: "pinned volume", base: compose, edit: []string{"store: {}", "new: {name: app_store}", "[store", "[new"}},
		{
			name: "project name", base: compose.edit("{}\n", "{}\nname: one\n"), edit: []string{"one", "two"},
			want: "compose.yaml:4 the node's storage changes from volume store of the Compose project one",
		},
		{
			name: "subdirectory", base: compose, edit: []string{"data\nvolumes", "data/kraft\nvolumes"},
			want: "compose.yaml:12 the node's storage changes from volume store to volume store (/kraft)",
		},
		{name: "moved mount", base: compose, edit: []string{"/var/lib/kafka/data", "/data"}},
		{
			name: "unknown volume", base: compose,
			edit: []string{"[store:/var/lib/kafka/data]", `["${V}/a:/var/lib/kafka/data"]`},
		},
		{
			name: "removed volume", base: compose, edit: []string{"[store:/var/lib/kafka/data]", "[]"},
			want: "compose.yaml:12 the node's storage changes from volume store to temporary storage",
		},
		{
			name: "no volume", base: compose.edit("[store:/var/lib/kafka/data]", "[]"),
			edit: []string{"q1Sh", "a1Sh", "4.1.0", "4.0.0", "ID: 1", "ID: 2", "1@", "2@"},
		},
		{
			name: "first volume", base: compose.edit("[store:/var/lib/kafka/data]", "[]"), head: compose,
			want: "compose.yaml:4 the node's storage changes from an anonymous volume to volume store",
		},
		{
			name: "renamed service with an anonymous volume", base: compose.edit("[store:", "["),
			edit: []string{"  kafka:", "  other:"}, want: "compose.yaml:2 renaming service kafka to service other",
		},
		{name: "hidden volume", base: compose.edit("/data]", "]"), head: compose, want: "compose.yaml:4 the node's"},
		{name: "unnamed volume", base: compose.edit("[store:", "["), head: compose, want: "compose.yaml:4 the node's"},
		{name: "tmpfs", base: compose.edit("volumes: [store:", "tmpfs: ["), head: compose},
		{name: "listeners of the only node", base: compose, edit: []string{"9093", "9193"}},
		{name: "downgrade", base: compose, edit: []string{"4.1.0", "4.0.0"}, want: "compose.yaml:3 the version"},
		{name: "upgrade", base: compose, edit: []string{"4.1.0", "4.2.0"}},
		{name: "unknown version", base: compose, edit: []string{"4.1.0", "${TAG}"}},
		{name: "ZooKeeper", base: zookeeper, head: compose, want: "compose.yaml:8 process.roles switches"},
		{
			name: "old ZooKeeper broker", base: zookeeper.edit("3.9.1", "2.8.1"), head: compose,
			want: "compose.yaml:8 process.roles switches",
		},
		{
			name: "old KRaft node", base: compose.edit("4.1.0", "3.2.0"), head: compose,
			want: "compose.yaml:3 the image is upgraded directly",
		},
		{
			name: "moved project", base: compose.below("a", nil),
			head: compose.below("b", nil),
			want: "b/compose.yaml:4 no node uses volume store of the Compose project a",
		},
		{
			name: "moved project with its old name", base: compose.below("a", nil),
			head: compose.edit("services:", "name: a\nservices:").below("b", nil),
		},
		{
			name: "node ID on a pinned volume of a moved project", base: compose.below("a", nil),
			head: compose.edit("{}", "{name: a_store}", "ID: 1", "ID: 2", "1@", "2@").below("b", nil),
			want: "b/compose.yaml:7 node.id changes",
		},
		{
			name: "moved parent of a project", base: compose.below("a", nil),
			head: compose.below("x/A", nil),
		},
		{
			name: "project name in .env", base: compose.below("a", nil),
			head: compose.below("a", memoryFS{"a/.env": "COMPOSE_PROJECT_NAME=b\n"}),
			want: "a/compose.yaml:4 the node's storage",
		},
		{
			name: "deleted variant", head: compose.below("a", nil),
			base: compose.below("a", compose.rename("compose", "a/tls")),
		},
		{
			name: "moved relative path", base: bound, head: bound.below("a", nil),
			want: "a/compose.yaml:4 no node uses directory ./data",
		},
		{
			name: "adjusted relative path", base: bound, head: bound.edit("./data", "../data").below("a", nil),
		},

		{name: "claim template", base: pods, edit: []string{"store", "disk"}, want: "kafka.yaml:18 the node's storage"},
		{
			name: "name of the StatefulSet", base: pods, edit: []string{"name: kafka,", "name: broker,"},
			want: "kafka.yaml:3 the node's storage changes from claim store-kafka-0 (/kraft) to claim store-b",
		},
		{name: "namespace", base: pods, edit: []string{"prod", "live"}, want: "kafka.yaml:3 the namespace"},
		{
			name: "namespace of one overlay", base: pods.withOverlays("a", "b"), head: pods.withOverlays("a", "c"),
			want: "env1/kustomization.yaml:2 the namespace changes from b to c",
		},
		{name: "added overlay", base: pods.withOverlays("a"), head: pods.withOverlays("a", "b")},
		{
			name: "namespace removed", base: pods, edit: []string{", namespace: prod", ""},
			want: "kafka.yaml:3 the new version does not",
		},
		{
			name: "namespace added", base: pods.edit(", namespace: prod", ""), head: pods,
			want: "kafka.yaml:3 the new version specifies namespace prod",
		},
		{name: "overridden namespaces", base: pods.withOverlays("a"), edit: []string{"prod", "x", "inner", "y"}},
		{name: "namespace moved to an overlay", base: pods, head: pods.edit("prod", "x").withOverlays("prod")},
		{name: "subPath", base: pods, edit: []string{"data}]", "data, subPath: a}]"}, want: "kafka.yaml:18 the node's"},
		{name: "role", base: pods, edit: []string{"broker,controller", "broker"}, want: "kafka.yaml:13 process.roles"},
		{
			name: "fewer controllers", base: pods, edit: []string{"replicas: 3", "replicas: 1"},
			want: "kafka.yaml:5 the change removes 2 controllers [1,2]",
		},
		{
			name: "cluster ID in a script", edit: []string{"q1Sh", "a1Sh"},
			want: "kafka.yaml:11 the cluster ID changes",
			base: pods.edit("exec /etc/kafka/docker/run", `printf "process.roles=broker\nnode.id=$KAFKA_NODE_ID\n`+
				`log.dirs=/var/lib/kafka/data\n" > /tmp/s; `+
				`kafka-storage.sh format -t q1Sh-9_ISia_zwGINzRvyQ -c /tmp/s; `+
				`exec kafka-server-start.sh /tmp/s`),
		},
		{name: "more pods", base: pods, edit: []string{"replicas: 3", "replicas: 5"}},
		{name: "unknown replicas", base: pods, edit: []string{"replicas: 3", "replicas: ${COUNT}"}},

		{
			name: "pool name", base: strimzi, edit: []string{"east", "north"},
			want: "kafka.yaml:18 node pool east of Kafka resource events is removed or renamed",
		},
		{
			name: "removed pool", base: strimzi, edit: []string{"replicas: 2", "replicas: 0"},
			want: "kafka.yaml:18 node pool west of",
		},
		{name: "cluster name", base: strimzi, edit: []string{"events", "orders"}, want: "kafka.yaml:3 Kafka resource"},
		{
			name: "cluster name and file", base: strimzi,
			head: strimzi.edit("events", "orders").rename("kafka", "orders"),
			want: "orders.yaml:3 Kafka resource events is renamed",
		},
		{
			name: "name of the controller pool", base: strimzi, edit: []string{"quorum", "voters"},
			want: "kafka.yaml:10 node pool quorum of",
		},
		{name: "volume ID", base: strimzi, edit: []string{"id: 0", "id: 1"}, want: "kafka.yaml:25 the node's storage"},
		{name: "added volume", base: strimzi, edit: []string{volume, volume + secondVolume}},
		{
			name: "removed JBOD volume", base: strimzi.edit(volume, volume+secondVolume), head: strimzi,
			want: "kafka.yaml:25 the node no longer uses claim data-1-events-east-N",
		},
		{
			name: "resized pools", base: strimzi,
			edit: []string{"replicas: 4", "replicas: 2", "replicas: 2", "replicas: 4"},
		},
		{
			name: "more controllers", base: strimzi, edit: []string{"replicas: 3", "replicas: 5"},
			want: "kafka.yaml:12 the controllers in node pool quorum change from 3 to 5",
		},
		{
			name: "role of a pool", base: strimzi, edit: []string{"[broker]\n", "[broker, controller]\n"},
			want:      "kafka.yaml:21 process.roles changes",
			isWarning: true,
		},
		{
			name: "broker role of the controllers", base: strimzi,
			edit:      []string{"[controller]", "[controller, broker]"},
			want:      "kafka.yaml:13 process.roles changes",
			isWarning: true,
		},
		{name: "Strimzi downgrade", base: strimzi, edit: []string{"4.1.0", "4.0.0"}, want: "kafka.yaml:6 the version"},
		{
			name: "rollback", base: strimzi.edit("4.1.0", "4.1.0\n    metadataVersion: 4.0-IV3"),
			edit: []string{"4.1.0", "4.0.0"},
		},
		{name: "ephemeral pools", base: strimzi.edit("persistent-claim", "ephemeral"), edit: []string{"quorum", "a"}},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			head := test.head
			if head == nil {
				head = test.base.edit(test.edit...)
			}
			if maps.Equal(head, test.base) {
				t.Fatalf("the replacements %q change nothing", test.edit)
			}

			changes := findChanges(t, test.base, head)
			if test.want == "" {
				if len(changes) > 0 {
					t.Errorf("got %v, want no finding", changes)
				}
				return
			}
			if len(changes) != 1 {
				t.Fatalf("got %v, want only %q", changes, test.want)
			}

			f := changes[0]
			file := strings.TrimPrefix(f.File, "head/")
			got := fmt.Sprintf("%s:%d %s", file, f.Line, f.Message)
			wantSeverity := finding.Error
			if test.isWarning {
				wantSeverity = finding.Warning
			}
			if !strings.HasPrefix(got, test.want) || f.Severity != wantSeverity {
				t.Errorf("got the %s %q, want the %s %q", f.Severity, got, wantSeverity, test.want)
			}
			fixes.CheckReport(t, changes)

			// The comment in the fix accepts the change, but only with the right old value.
			comment := regexp.MustCompile(`# kraftctl:ignore \S+ was=\S+`).FindString(f.Fix.Text)
			withoutValue, _, _ := strings.Cut(comment, " was=")
			for text, want := range map[string]int{comment + " reason": 0, comment + "0": 1, withoutValue: 1} {
				commented := maps.Clone(head)
				commented[file] += text + "\n"
				if got := findChanges(t, test.base, commented); len(got) != want {
					t.Errorf("with the comment %q, got %v, want %d findings", text, got, want)
				}
			}
		})
	}
}

func TestStorageFixesUndoTheChange(t *testing.T) {
	one := composeCluster.edit("@localhost", "@kafka")
	service, _, _ := strings.Cut(one["compose.yaml"], "\nvolumes:")
	second := strings.NewReplacer("  kafka:", "  second:", "ID: 1", "ID: 2", "store", "other",
		",controller", "", ",CONTROLLER://:9093", "").Replace(service)
	two := one.edit("services:", second)

	const restore = "Set KAFKA_LOG_DIRS=/var/lib/kafka/data."
	tests := []struct {
		name string
		base memoryFS
		edit []string
		want []string // a part of each fix
	}{
		{"subdirectory", one, []string{"data\n", "data/x\n"}, []string{restore}},
		{"moved mount", one, []string{"store:/var/lib/kafka", "store:"}, []string{"is at /var/lib/kafka/data again"}},
		{"StatefulSet", claimCluster, []string{"name: kafka", "name: kf"}, []string{"StatefulSet's name kafka,"}},
		{"subPath", claimCluster, []string{"data}]", "data, subPath: k}]"}, []string{"change to the subPath"}},
		{"variable removed", one, []string{"KAFKA_LOG_DIRS", "#"}, []string{restore}},
		{
			"other image", one,
			[]string{
				"apache/kafka:4.1.0", "bitnamilegacy/kafka:4.1.0", "store:/var/lib/kafka/data", "store:/bitnami/kafka",
				"KAFKA_LOG_DIRS", "#", "KAFKA_", "KAFKA_CFG_", "CLUSTER_ID", "KAFKA_CLUSTER_ID",
			},
			[]string{"Mount volume store at /bitnami/kafka/data"},
		},
		{
			"swapped volumes", two,
			[]string{"[store", "[other", "[other", "[store"},
			[]string{"second uses volume other", "kafka uses volume store"},
		},
	}
	for _, test := range tests {
		got := findChanges(t, test.base, test.base.edit(test.edit...))
		hasFix := func(f finding.Finding, fix string) bool { return strings.Contains(f.Fix.Text, fix) }
		if !slices.EqualFunc(got, test.want, hasFix) {
			t.Errorf("%s: got %v, want the fixes %q", test.name, got, test.want)
		}
	}
}
