package filekind

import (
	"testing"
)

// examples are files with their expected kind, which is nil if they configure no node.
var examples = []struct {
	name, content string
	want          *Kind
}{
	{name: "start.sh", content: "bin/kafka-storage.sh format -t $ID -c $FILE"},
	{name: "bin/start", content: "#!/bin/sh\nkafka-server-start.sh config/kraft/server.properties >> out.log"},
	{name: "Makefile", content: "format:\n\tkafka-storage.sh format --feature metadata.version=30 -c $(FILE)"},
	{name: "start.sh", content: "# sed -i s/1/2/ $FILE\nkafka-storage.sh format -t $ID -c $FILE"},
	{name: "start.sh", content: "sed -i s/1/2/ $FILE\nkafka-storage.sh format -t $ID -c $FILE", want: Script},
	{name: "start.sh", content: "echo node.id=$1 >> $FILE\nkafka-storage.sh format -c $FILE", want: Script},
	{name: "start.sh", content: "cat a b > server.properties\nkafka-storage.sh format -c $FILE", want: Script},
	{name: "start.sh", content: "kafka-server-start.sh $FILE --override $SETTING", want: Script},
	{name: "start.sh", content: "echo 'run kafka-server-start.sh FILE --override KEY=VALUE'"},
	{name: "kafka-stop.sh", content: "prefix=\"process.roles=\"\ngrep \"$prefix\" $FILE"},
	{name: "kafka-roles.sh", content: "grep -E '^process.roles=' $FILE | cut -d= -f2"},
	{name: "kafka.sh", content: "grep -q process.roles= $F || echo process.roles=broker >> $F", want: Script},
	{name: "kafka.sh", content: "line=\"process.roles=\"$ROLES", want: Script},
	{name: "Dockerfile", content: "RUN kafka-storage.sh format -t $ID -c $FILE", want: Dockerfile},
	{name: "bin/entrypoint", content: "#!/bin/sh\necho process.roles=broker >> $FILE", want: Script},
	{name: "up.sh", content: "docker run -d \\\n -p 9092:9092 apache/kafka:4.1.0", want: Script},
	{name: "up.sh", content: "podman run --env-file e confluentinc/confluent-local", want: Script},
	{name: "topics.sh", content: "docker run --rm apache/kafka:4.1.0 kafka-topics.sh --list"},
	{name: ".gitlab-ci.yml", content: "test:\n  services: [apache/kafka]", want: YAML},
	{name: "run.ps1", content: "docker run -e KAFKA_PROCESS_ROLES=broker x", want: Windows},
	{name: "Makefile", content: "up:\n\tdocker run -e KAFKA_CFG_PROCESS_ROLES=broker x", want: Makefile},
	{name: "Dockerfile.dev", content: "ENV KAFKA_PROCESS_ROLES broker,controller", want: Dockerfile},
	{name: "main.tf", content: `env = ["KAFKA_PROCESS_ROLES=broker"]`, want: Terraform},
	{name: "chart.tf", content: "  chart = \"kafka\"\n", want: Terraform},
	{name: "module.nix", content: `"process.roles" = [ "broker" ];`, want: Nix},
	{name: "kafka.container", content: "Environment=KAFKA_PROCESS_ROLES=broker", want: Unit},
	{name: "task.json", content: `{"name": "KAFKA_PROCESS_ROLES", "value": "broker"}`, want: JSON},
	{name: "fly.toml", content: "[env]\r\nKAFKA_PROCESS_ROLES = 'broker'\r\n", want: TOML},
	{name: ".env.local", content: "KAFKA_PROCESS_ROLES=broker", want: Env},
	{name: "kafka.conf", content: "controller.quorum.voters=1@a:9093", want: Config},
	{name: "server.properties.j2", content: "process.roles={{ roles }}", want: Template},
	{name: "group_vars/all.yml", content: "kafka_process_roles: [broker]", want: Ansible},
	{name: "values.yaml", content: "kafka:\n  controller:\n    replicaCount: 3\n", want: HelmValues},
	{
		name:    "release.yaml",
		content: "apiVersion: x/v2\nspec:\n  chart:\n    spec:\n      chart: kafka\n",
		want:    HelmRelease,
	},
	{name: "app.yaml", content: "source: {chart: kafka, targetRevision: 31.5.0}", want: HelmRelease},
	{name: "app.yaml", content: "kind: Application\nrepoURL: oci://example.com/charts/kafka\n", want: HelmRelease},
	{name: "hr.yaml", content: "kind: HelmRelease\nchartRef:\n  kind: X\n  name: kafka\n", want: HelmRelease},
	{name: "job.nomad", content: `KAFKA_PROCESS_ROLES = "broker"`, want: HCL},
	{name: "cluster.yaml", content: "apiVersion: x/v1\nkind: KafkaCluster\n", want: Operator},
	{name: "job.yaml", content: "env:\n  - name: KAFKA_PROCESS_ROLES\n", want: YAML},
	{
		name:    "src/test/It.java",
		content: "import org.testcontainers.X;\nvar k = new KafkaContainer(image);",
	},
	{name: "src/test/Env.java", content: "import org.testcontainers.X;\nk.withEnv(\"KAFKA_PROCESS_ROLES\", roles);"},
	{name: "infra/app.ts", content: `env: { KAFKA_PROCESS_ROLES: "broker" }`, want: Source},
	{name: "nodes.pkl", content: `["KAFKA_PROCESS_ROLES"] = roles`, want: Template},
	{name: "pom.xml", content: "<env><KAFKA_PROCESS_ROLES>broker</KAFKA_PROCESS_ROLES></env>", want: Build},
	{name: "e2e/Pools.java", content: "var pool = \"\"\"\n  kind: KafkaNodePool\n\"\"\";", want: Source},
	{name: "pool.tf", content: `manifest = { kind = "KafkaNodePool" }`, want: Terraform},
	{name: "apply.sh", content: "kubectl apply -f - <<EOF\nkind: KRaftController\nEOF", want: Script},
	{name: "defaults/main.yaml", content: "kafka_process_roles: broker", want: Ansible},
	{name: "kafka/tasks/format.yaml", content: "- name: Format\n  shell: kafka-storage.sh format", want: Ansible},
	{name: "list.yaml", content: "objects:\n- kind: KafkaNodePool\n  metadata: {}\n  spec: {}\n", want: Operator},
	{name: "server.properties.bak", content: "process.roles=broker", want: Backup},
	{name: "server.properties.old-2024", content: "process.roles=broker", want: Backup},
	{name: "server.properties.prod", content: "process.roles=broker", want: Config},
	{name: "site.yml", content: "- docker_container:\n    image: apache/kafka:4.1.0\n", want: Ansible},
	{name: "run.yml", content: "- podman_container:\n    env:\n      KAFKA_NODE_ID: 1\n", want: Ansible},

	// Files that do not configure a node
	{name: "hpa.yaml", content: "spec:\n  scaleTargetRef:\n    kind: KafkaNodePool\n    name: a\n---\nspec: {}\n"},
	{name: "metrics.yaml", content: "resources:\n  - groupVersionKind:\n      kind: Kafka\n    metrics: []\n"},
	{name: "pom.xml", content: "<artifactId>kafka-clients</artifactId>", want: nil},
	{name: "ui.yml", content: "- docker_container:\n    image: '{{ kafka_ui_image }}'\n"},
	{name: "wait.sh", content: "kubectl get kafkanodepool", want: nil},
	{name: "README.md", content: "process.roles=broker", want: nil},
	{name: "README", content: "process.roles=broker", want: nil},
	{name: "start.sh", content: "# process.roles=broker\nkafka-topics.sh --list", want: nil},
	{name: "application.yml", content: "spring:\n  kafka:\n    bootstrap-servers: a:9092\n", want: nil},
	{name: "values.yaml", content: "controller:\n  replicaCount: 2\n", want: nil},
	{
		name:    "crd.yaml",
		content: "kind: CustomResourceDefinition\nspec:\n  names:\n    kind: Kafka\n",
		want:    nil,
	},
	{name: "help.json", content: `{"text": "Kafka needs process.roles, and a node ID"}`, want: nil},
	{name: "workflow.yaml", content: "process_roles: [clerk]", want: nil},
	{name: "kafka/config.go", content: `roles := props["process.roles"]`, want: nil},
}

func TestClassify(t *testing.T) {
	var classifier Classifier
	for _, example := range examples {
		if got := classifier.Classify(example.name, []byte(example.content)); got != example.want {
			t.Errorf("Classify(%q, %q) = %v, want %v", example.name, example.content, got, example.want)
		}
	}
}

// FuzzClassify verifies that the result does not depend on what an earlier file left in
// the buffer.
func FuzzClassify(f *testing.F) {
	for _, example := range examples {
		f.Add(example.name, []byte(example.content))
	}
	f.Fuzz(func(t *testing.T, name string, content []byte) {
		var fresh, used Classifier
		used.Classify("a.sh", []byte("export KAFKA_PROCESS_ROLES=broker"))

		want := fresh.Classify(name, content)
		if got := used.Classify(name, content); got != want {
			t.Errorf("Classify(%q, %q) = %v with a used buffer, want %v", name, content, got, want)
		}
	})
}

func TestAppendLowerConvertsOnlyASCIILetters(t *testing.T) {
	const content = "@AZ[az É\xff"
	const want = "@az[az É\xff"
	if got := appendLower(nil, []byte(content)); string(got) != want {
		t.Errorf("appendLower(%q) = %q, want %q", content, got, want)
	}
}

func TestIsOtherFormat(t *testing.T) {
	const roles = "KAFKA_PROCESS_ROLES"
	tests := []struct {
		name, content string
		want          bool
	}{
		{"run.sh", "export " + roles + "=broker", true},
		{"Dockerfile", "ENV " + roles + "=broker", true},
		{"main.tf", roles + ` = "broker"`, true},
		{"infra/stack.ts", roles + ": 'broker'", true},
		{".env.example", roles + "=broker", true},
		{"task.json", `{"name": "` + roles + `", "value": "broker"}`, true},
		{".github/workflows/ci.yml", "jobs:\n  a:\n    env:\n      " + roles + ": ${{ vars.ROLES }}", true},
		{".github/workflows/cd.yml", "run: helm install kafka bitnami/kafka", true},
		{"pipeline.yml", "services:\n  - name: kafka\n    " + roles + ": broker", true},
		{"start.sh.j2", "export " + roles + "={{ roles }}", true},

		{"server.properties.j2", "process.roles={{ roles }}", false},
		{"compose.yaml.j2", roles + ": {{ roles }}", false},
		{"kafka.conf", "process.roles=broker\nnode.id=1\nlog.dirs=/data", false},
		{"compose.yml.prod", "services:\n  kafka:\n    environment:\n      " + roles + ": broker", false},
		{"env.yaml", "apiVersion: v1\nkind: ConfigMap\ndata:\n  " + roles + ": broker", false},
		{"pod.json", `{"apiVersion": "v1", "env": [{"name": "` + roles + `", "value": "broker"}]}`, false},
	}
	for _, test := range tests {
		kind := new(Classifier).Classify(test.name, []byte(test.content))
		if got := IsOtherFormat(test.name, []byte(test.content), kind); kind == nil || got != test.want {
			t.Errorf("IsOtherFormat(%q, %q, %v) = %t, want %t", test.name, test.content, kind, got, test.want)
		}
	}
}

func TestOptionsOfOtherCommandsStartNoNode(t *testing.T) {
	for script, want := range map[string]*Kind{
		"mkdir -p out\ndocker run apache/kafka:4.1.0 ls":                  nil,
		"mkdir -p out && docker run apache/kafka:4.1.0 ls":                nil,
		"docker run -p 80:80 nginx\ndocker run apache/kafka:4.1.0 ls":     nil,
		"docker run --env-file a apache/kafka:4.1.0 \\\n kafka-topics.sh": nil,
		"docker run -d \\\n -p 9092:9092 apache/kafka:4.1.0":              Script,
		"image=apache/kafka:4.1.0\ndocker run -d -p 9092:9092 \"$image\"": Script,
	} {
		if got := new(Classifier).Classify("run.sh", []byte(script)); got != want {
			t.Errorf("Classify(%q) = %v, want %v", script, got, want)
		}
	}
}
