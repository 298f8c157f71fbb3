package simulate

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
)

const (
	// filesPerService is the number of files that [serviceFiles] returns.
	filesPerService = 10

	servicesPerKafkaClient = 10
	servicesPerLockFile    = 200
	teamCount              = 100
)

// WriteMonorepo writes a company's repository into dir. It has about fileCount YAML and
// properties files that do not configure a Kafka node: Kubernetes manifests, Spring settings,
// OpenAPI documents, translations and a few large lock files. One service in ten is a Kafka
// client. The three files in infra/kafka configure a cluster.
func WriteMonorepo(dir string, fileCount int) error {
	random := rand.New(rand.NewPCG(1, 1))
	for i := range fileCount / filesPerService {
		service := fmt.Sprintf("svc%d", i)
		isKafkaClient := i%servicesPerKafkaClient == 0
		files := serviceFiles(service, isKafkaClient, random)
		if i%servicesPerLockFile == 0 {
			// Only the size of a lock file matters, so any large YAML document will do.
			files["pnpm-lock.yaml"] = openAPIDocument(service, 5000)
		}

		team := fmt.Sprintf("t%d", i%teamCount)
		if err := writeTextFiles(filepath.Join(dir, "teams", team, service), files); err != nil {
			return err
		}
	}

	nodes := map[string]string{}
	for id := 1; id <= 3; id++ {
		nodes[fmt.Sprintf("k%d.properties", id)] = fmt.Sprintf(monorepoNode, id)
	}
	return writeTextFiles(filepath.Join(dir, "infra", "kafka"), nodes)
}

// writeTextFiles creates dir and writes files, which maps names to contents, into it.
func writeTextFiles(dir string, files map[string]string) error {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			return err
		}
	}
	return nil
}

// serviceFiles returns the contents of a service's files by name.
func serviceFiles(service string, isKafkaClient bool, random *rand.Rand) map[string]string {
	// entries repeats a format that takes an index and a random number.
	entries := func(count int, format string) string {
		var b strings.Builder
		for i := range count {
			fmt.Fprintf(&b, format, i, random.Uint64()>>24)
		}
		return b.String()
	}

	deployment := fmt.Sprintf(monorepoDeployment, service) +
		entries(12, "        - name: SETTING_%d\n          value: \"%x\"\n")
	configMap := "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: " + service + "\ndata:\n" +
		entries(20, "  key%d: \"%x\"\n")
	spring := "app:\n" + entries(40, "  option%d: %d\n") + "spring:\n  application:\n    name: " + service + "\n"
	properties := entries(40, service+".message%d=Some words for the user, number %d\n")
	if isKafkaClient {
		deployment += "        - name: KAFKA_BOOTSTRAP_SERVERS\n          value: kafka.infra:9092\n"
		spring += "  kafka:\n    bootstrap-servers: kafka.infra:9092\n"
		properties += "spring.kafka.bootstrap-servers=kafka.infra:9092\n"
	}

	return map[string]string{
		"deployment.yaml":        deployment,
		"service.yaml":           fmt.Sprintf(monorepoService, service),
		"configmap.yaml":         configMap,
		"application.yml":        spring,
		"application-prod.yml":   spring,
		"values.yaml":            spring,
		"openapi.yaml":           openAPIDocument(service, 30),
		"application.properties": properties,
		"messages.properties":    properties,
		"messages_de.properties": properties,
	}
}

// openAPIDocument returns the YAML description of an API with pathCount endpoints.
func openAPIDocument(service string, pathCount int) string {
	var b strings.Builder
	b.WriteString("openapi: 3.0.0\npaths:\n")
	for i := range pathCount {
		fmt.Fprintf(&b, monorepoAPIPath, service, i)
	}
	return b.String()
}

const monorepoAPIPath = `  /v1/%s/thing%[2]d:
    get:
      summary: Returns thing %[2]d
      responses:
        '200':
          description: it is there
`

const monorepoDeployment = `apiVersion: apps/v1
kind: Deployment
metadata:
  name: %[1]s
  labels: {app: %[1]s}
spec:
  replicas: 3
  selector:
    matchLabels: {app: %[1]s}
  template:
    metadata:
      labels: {app: %[1]s}
    spec:
      containers:
      - name: app
        image: registry.example.com/%[1]s:1.2.3
        ports: [{containerPort: 8080}]
        env:
`

const monorepoService = `apiVersion: v1
kind: Service
metadata:
  name: %[1]s
spec:
  selector: {app: %[1]s}
  ports:
  - port: 80
    targetPort: 8080
`

const monorepoNode = `process.roles=broker,controller
node.id=%[1]d
controller.quorum.voters=1@k1:9093,2@k2:9093,3@k3:9093
listeners=PLAINTEXT://:9092,CONTROLLER://:9093
advertised.listeners=PLAINTEXT://k%[1]d:9092
controller.listener.names=CONTROLLER
log.dirs=/var/lib/kafka/data
`
