package filekind

import (
	"bytes"
	"testing"
)

var examples = []struct {
	name, content string
	want          *Kind
}{
	{"start.sh", "bin/kafka-storage.sh format -t $ID -c $FILE", Script},
	{"bin/entrypoint", "#!/bin/sh\necho process.roles=broker >> $FILE", Script},
	{"run.ps1", "docker run -e KAFKA_PROCESS_ROLES=broker x", Windows},
	{"Makefile", "up:\n\tdocker run -e KAFKA_CFG_PROCESS_ROLES=broker x", Makefile},
	{"Dockerfile.dev", "ENV KAFKA_PROCESS_ROLES broker,controller", Dockerfile},
	{"main.tf", `env = ["KAFKA_PROCESS_ROLES=broker"]`, Terraform},
	{"chart.tf", "  chart = \"kafka\"\n", Terraform},
	{"module.nix", `"process.roles" = [ "broker" ];`, Nix},
	{"kafka.container", "Environment=KAFKA_PROCESS_ROLES=broker", Unit},
	{"task.json", `{"name": "KAFKA_PROCESS_ROLES", "value": "broker"}`, JSON},
	{"fly.toml", "[env]\r\nKAFKA_PROCESS_ROLES = 'broker'\r\n", TOML},
	{".env.local", "KAFKA_PROCESS_ROLES=broker", Env},
	{"kafka.conf", "controller.quorum.voters=1@a:9093", Config},
	{"server.properties.j2", "process.roles={{ roles }}", Template},
	{"group_vars/all.yml", "kafka_process_roles: [broker]", Ansible},
	{"values.yaml", "kafka:\n  controller:\n    replicaCount: 3\n", HelmValues},
	{"release.yaml", "apiVersion: x/v2\nspec:\n  chart:\n    spec:\n      chart: kafka\n", HelmValues},
	{"cluster.yaml", "apiVersion: x/v1\nkind: KafkaCluster\n", Operator},
	{"job.yaml", "env:\n  - name: KAFKA_PROCESS_ROLES\n", YAML},
	{"src/test/It.java", "import org.testcontainers.X;\nvar k = new KafkaContainer(image);", Testcontainers},
	{"infra/app.ts", `env: { KAFKA_PROCESS_ROLES: "broker" }`, Source},
	{"nodes.pkl", `["KAFKA_PROCESS_ROLES"] = roles`, Template},
	{"pom.xml", "<env><KAFKA_PROCESS_ROLES>broker</KAFKA_PROCESS_ROLES></env>", Build},
	{"e2e/Pools.java", "var pool = \"\"\"\n  kind: KafkaNodePool\n\"\"\";", Source},
	{"pool.tf", `manifest = { kind = "KafkaNodePool" }`, Terraform},
	{"apply.sh", "kubectl apply -f - <<EOF\nkind: KRaftController\nEOF", Script},

	{"pom.xml", "<artifactId>kafka-clients</artifactId>", nil},
	{"wait.sh", "kubectl get kafkanodepool", nil},
	{"README.md", "process.roles=broker", nil},
	{"README", "process.roles=broker", nil},
	{"start.sh", "# process.roles=broker\nkafka-topics.sh --list", nil},
	{"application.yml", "spring:\n  kafka:\n    bootstrap-servers: a:9092\n", nil},
	{"values.yaml", "controller:\n  replicaCount: 2\n", nil},
	{"crd.yaml", "kind: CustomResourceDefinition\nspec:\n  names:\n    kind: Kafka\n", nil},
	{"help.json", `{"text": "Kafka needs process.roles, and a node ID"}`, nil},
	{"workflow.yaml", "process_roles: [clerk]", nil},
	{"kafka/config.go", `roles := props["process.roles"]`, nil},
}

func TestClassify(t *testing.T) {
	var classifier Classifier
	for _, example := range examples {
		if got := classifier.Classify(example.name, []byte(example.content)); got != example.want {
			t.Errorf("Classify(%q, %q) = %v, want %v", example.name, example.content, got, example.want)
		}
	}
}

// The result must not depend on what an earlier file left in the buffer.
func FuzzClassify(f *testing.F) {
	for _, example := range examples {
		f.Add(example.name, []byte(example.content))
	}
	f.Fuzz(func(t *testing.T, name string, content []byte) {
		var fresh, used Classifier
		used.Classify("a.sh", []byte("export KAFKA_PROCESS_ROLES=broker"))
		if got, want := used.Classify(name, content), fresh.Classify(name, content); got != want {
			t.Errorf("Classify(%q, %q) = %v with a used buffer, want %v", name, content, got, want)
		}
	})
}

func TestAppendLowerConvertsOnlyASCIILetters(t *testing.T) {
	for value := range 256 {
		for _, neighbor := range []byte{0, '@', 'z', 0xff} {
			for position := range 9 {
				content := bytes.Repeat([]byte{neighbor}, 9)
				content[position] = byte(value)
				want := bytes.Clone(content)
				if value >= 'A' && value <= 'Z' {
					want[position] += 'a' - 'A'
				}
				if got := appendLower(nil, content); !bytes.Equal(got, want) {
					t.Fatalf("appendLower(%q) = %q, want %q", content, got, want)
				}
			}
		}
	}
}
