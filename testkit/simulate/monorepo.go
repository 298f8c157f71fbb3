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
	kafkaNodeCount         = 3
)

// The sizes of the generated files.
const (
	envVarsPerDeployment   = 12
	keysPerConfigMap       = 20
	entriesPerSettingsFile = 40
	pathsPerAPI            = 30
	pathsPerLockFile       = 5000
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
			files["pnpm-lock.yaml"] = openAPIDocument(service, pathsPerLockFile)
		}

		team := fmt.Sprintf("t%d", i%teamCount)
		if err := writeTextFiles(filepath.Join(dir, "teams", team, service), files); err != nil {
			return err
		}
	}

	nodes := map[string]string{}
	for id := 1; id <= kafkaNodeCount; id++ {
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
	envVars := randomEntries(random, envVarsPerDeployment, "        - name: SETTING_%d\n          value: \"%x\"\n")
	configKeys := randomEntries(random, keysPerConfigMap, "  key%d: \"%x\"\n")
	options := randomEntries(random, entriesPerSettingsFile, "  option%d: %d\n")
	properties := randomEntries(random, entriesPerSettingsFile,
		service+".message%d=Some words for the user, number %d\n")

	deployment := fmt.Sprintf(monorepoDeployment, service) + envVars
	configMap := "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: " + service + "\ndata:\n" + configKeys
	spring := "app:\n" + options + "spring:\n  application:\n    name: " + service + "\n"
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
		"openapi.yaml":           openAPIDocument(service, pathsPerAPI),
		"application.properties": properties,
		"messages.properties":    properties,
		"messages_de.properties": properties,
	}
}

// randomEntries repeats format count times. Its arguments are the index of the entry and a
// random 40-bit number.
func randomEntries(random *rand.Rand, count int, format string) string {
	const valueBits = 40

	var b strings.Builder
	for i := range count {
		fmt.Fprintf(&b, format, i, random.Uint64()>>(64-valueBits))
	}
	return b.String()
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

// monorepoAPIPath is the format of one endpoint. It takes the service's name and an index.
const monorepoAPIPath = `  /v1/%s/thing%[2]d:
    get:
      summary: Returns thing %[2]d
      responses:
        '200':
          description: it is there
`

// monorepoDeployment takes the service's name. Environment variables can be appended to it.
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

// monorepoService takes the service's name.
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

// monorepoNode is the format of a Kafka node's configuration. It takes the node ID.
const monorepoNode = `process.roles=broker,controller
node.id=%[1]d
controller.quorum.voters=1@k1:9093,2@k2:9093,3@k3:9093
listeners=PLAINTEXT://:9092,CONTROLLER://:9093
advertised.listeners=PLAINTEXT://k%[1]d:9092
controller.listener.names=CONTROLLER
log.dirs=/var/lib/kafka/data
`
