package scenario

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// Files holds the input files of a scenario by name: facts.yaml, all.properties,
// node1.properties and so on.
type Files map[string]string

// object is a YAML mapping or a JSON object.
type object = map[string]any

// defaultCluster is a healthy cluster of three nodes, which facts.yaml then modifies.
const defaultCluster = `
time: "2026-06-01T12:00:00Z"
kafkaVersion: "4.3"
voters: [1, 2, 3]
logComparison: {paths: [/data/1, /data/2, /data/3], voters: [1, 2, 3]}
metadata:
  provenance: {offset: 99, epoch: 5}
  leader: {id: 1, epoch: 5, offset: 50}
  brokers:
    1: {epoch: 11, directories: [$data-1]}
    2: {epoch: 12, directories: [$data-2]}
    3: {epoch: 13, directories: [$data-3]}
  topics:
    orders:
      id: $orders
      partitions:
        0: {leader: 1, leaderEpoch: 2, replicas: [1, 2, 3], isr: [1, 2, 3]}
`

// diskTemplates holds the facts for each value of a directory's "disk" key.
// defaultDirectory replaces NODE_ID and DIR_ID.
var diskTemplates = map[string]string{
	"used": `{meta: {state: formatted, clusterId: $cluster, nodeId: NODE_ID, directoryId: DIR_ID}, hasData: true,
  cleanShutdown: true, contents: {}}`,
	"formatted": `{meta: {state: formatted, clusterId: $cluster, nodeId: NODE_ID, directoryId: DIR_ID-new},
  contents: {}}`,
	"planned": `{meta: {state: formatted, clusterId: $cluster, nodeId: NODE_ID, directoryId: DIR_ID-new}, contents: {},
  willBeFormatted: true}`,
	"empty":  `{meta: {state: unformatted}, contents: {}}`,
	"absent": `{meta: {state: unformatted}, contents: {}, absent: true}`,
}

// Cluster returns the facts that the files describe.
func (files Files) Cluster(t testing.TB) *facts.Cluster {
	t.Helper()
	return buildCluster(t, files.expand(t))
}

// ScaledCluster is like [Files.Cluster], but replaces each topic with factor copies; see [CopyPrefix].
func (files Files) ScaledCluster(t testing.TB, factor int) *facts.Cluster {
	t.Helper()
	return buildCluster(t, multiplyTopics(files.expand(t), factor))
}

// expand returns facts.yaml with the defaults filled in, and without shorthands.
func (files Files) expand(t testing.TB) object {
	t.Helper()
	cluster := merge(parseYAML(t, defaultCluster), parseYAML(t, files["facts.yaml"])).(object)

	// "nodes", "voters" and "metadata" are shorthands that facts.Cluster does not have.
	nodes, _ := take(cluster, "nodes").(object)
	voters, _ := take(cluster, "voters").([]any)
	defaults := nodeDefaults{voters: voters, version: cluster["kafkaVersion"], metadata: take(cluster, "metadata")}
	if fact, ok := defaults.version.(object); ok {
		defaults.version = fact["assumed"]
	}
	if live, ok := cluster["liveMetadata"]; ok {
		cluster["liveMetadata"] = merge(defaults.metadata, live)
	}

	var list []any
	for _, id := range sortedNodeIDs(t, nodes) {
		given, _ := nodes[strconv.Itoa(id)].(object)
		list = append(list, files.expandNode(t, id, given, defaults))
	}
	cluster["nodes"] = list
	return cluster
}

// buildCluster converts expanded facts, and derives those that facts.yaml cannot express.
func buildCluster(t testing.TB, cluster object) *facts.Cluster {
	t.Helper()
	wasRunning := facts.Reason{Cause: facts.NotProvided, Message: "the node was running"}
	facts := decodeCluster(t, cluster)
	for _, node := range facts.Nodes {
		if node.Running {
			node.RunningDirectories = node.Directories // this field has no JSON form
			node.ForgetReplicas(wasRunning)
		}
	}
	for _, query := range facts.Quorums {
		if query.Status.Known() && query.Progress.State == "" {
			query.Progress.State = quorum.Advancing
		}
	}
	addAnswers(facts)
	return facts
}

// nodeDefaults holds the values in facts.yaml that apply to every node.
type nodeDefaults struct {
	voters   []any // node IDs
	version  any   // the Kafka version
	metadata any   // the state of a metadata log on a used disk
}

// sortedNodeIDs returns the keys of the "nodes" object as numbers.
func sortedNodeIDs(t testing.TB, nodes object) []int {
	t.Helper()

	var ids []int
	for key := range nodes {
		id, err := strconv.Atoi(key)
		if err != nil {
			t.Fatalf("nodes must be keyed by node ID: %v", err)
		}
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

// LimitToEnsure reduces the facts to those that ensure has: only the first node, whose
// configuration and Kafka version are assumed instead of observed.
func LimitToEnsure(cluster *facts.Cluster) {
	cluster.Nodes = cluster.Nodes[:1]
	cluster.Partial = true
	cluster.Intent.ClusterID = cmp.Or(cluster.Intent.ClusterID, NamedID("cluster"))
	if cluster.Intent.FirstDeploymentUntil.IsZero() {
		cluster.Intent.FirstDeploymentUntil = quorum.PastDeadline()
	}

	first := cluster.Nodes[0]
	first.Config = facts.Assume(first.Config.Value,
		"kraftctl sees all of Kafka's settings, including --override and environment variables")
	if version := cluster.Version; version.Certainty == facts.Observed {
		cluster.Intent.HasVersion = true
		cluster.Version = facts.Assume(version.Value, "the node runs Kafka "+version.Value.String())
	}
}

// expandNode fills in the defaults for one entry of "nodes" in facts.yaml.
func (files Files) expandNode(t testing.TB, id int, given object, defaults nodeDefaults) any {
	t.Helper()

	// The shorthands are removed from a copy, whose remaining keys override the result.
	overrides := merge(object{}, given).(object)
	roles, _ := take(overrides, "roles").(string)
	if roles == "" {
		roles = "broker"
		if slices.Contains(defaults.voters, any(id)) {
			roles = "broker,controller"
		}
	}

	file := fmt.Sprintf("node%d.properties", id)
	text := configText(id, roles, defaults.voters, files["all.properties"]+files[file])
	defaultConfig := object{"file": file, "kafkaVersion": defaults.version, "text": text}
	configuration := merge(defaultConfig, take(overrides, "config"))
	var parsed facts.Fact[*facts.Config]
	convert(t, configuration, &parsed)

	disk, _ := take(overrides, "disk").(string)
	givenDirectories, _ := take(overrides, "directories").(object)
	directories, hasLog := expandDirectories(t, id, parsed.Value.Node, disk, givenDirectories)

	log := object{"endOffset": 0, "endEpoch": -1, "state": object{}}
	if hasLog {
		log = object{"endOffset": 100, "endEpoch": 5, "state": defaults.metadata}
	}
	return merge(object{
		"config":       configuration,
		"usesJaasFile": false,
		"directories":  directories,
		"metadataLog":  log,
		"network":      object{},
	}, overrides)
}

// expandDirectories returns the facts about each directory that a node configures, and
// whether the node has a metadata log. given holds the changes to the defaults by path.
// nodeDisk applies to the directories without a "disk" key, and may be empty.
func expandDirectories(
	t testing.TB, id int, settings *config.Node, nodeDisk string, given object,
) (directories []any, hasLog bool) {
	t.Helper()

	unused := maps.Clone(given)
	for _, path := range slices.Sorted(slices.Values(settings.Directories())) {
		changes := merge(object{}, take(unused, path)).(object)
		ownDisk, _ := take(changes, "disk").(string)
		disk := cmp.Or(ownDisk, nodeDisk, "used")
		if disk == "used" && path == settings.MetadataLogDir {
			hasLog = true
		}

		dir := merge(defaultDirectory(t, id, settings, path, disk), changes).(object)
		expandReplicas(dir["contents"])
		directories = append(directories, dir)
	}
	if len(unused) > 0 {
		t.Fatalf("node %d does not configure the directories %v", id, slices.Sorted(maps.Keys(unused)))
	}
	return directories, hasLog
}

// defaultDirectory returns the facts about one directory of a node. disk is a key of
// diskTemplates. A broker's first log directory holds the replica orders-0 if it is "used".
func defaultDirectory(t testing.TB, id int, settings *config.Node, path, disk string) object {
	t.Helper()

	template, ok := diskTemplates[disk]
	if !ok {
		t.Fatalf("invalid disk %q: must be used, formatted, planned, empty or absent", disk)
	}

	// The ID of /data/1 is $data-1.
	directoryID := "$" + notAlphanumeric.ReplaceAllString(strings.Trim(path, "/"), "-")
	dir := parseYAML(t, strings.NewReplacer("NODE_ID", strconv.Itoa(id), "DIR_ID", directoryID).Replace(template))
	dir["path"] = path
	if disk != "used" {
		return dir
	}

	dir["hasMetadataLog"] = path == settings.MetadataLogDir
	dir["usedByBroker"] = settings.IsBroker() && slices.Contains(settings.LogDirs, path)
	if settings.IsBroker() && path == settings.LogDirs[0] {
		dir["contents"] = parseYAML(t, "{replicas: {orders-0: {}}, checkpoints: {orders-0: {highWatermark: 1000}}}")
	}
	return dir
}

// expandReplicas turns the replicas of a directory, keyed by TOPIC-PARTITION, into a list. It moves
// each of the checkpoints to its replica, if there is one.
func expandReplicas(value any) {
	contents, _ := value.(object)
	replicas, _ := take(contents, "replicas").(object)
	checkpoints, _ := contents["checkpoints"].(object)
	var list []any
	for _, name := range slices.Sorted(maps.Keys(replicas)) {
		separator := strings.LastIndexByte(name, '-')
		replica := merge(object{
			"topicPartition": name,
			"topic":          name[:separator],
			"partition":      json.Number(name[separator+1:]),
			"topicId":        "$" + name[:separator],
			"endOffset":      1000,
			"hasRecords":     true,
			"lastBatchEpoch": 2,
			"latestEpoch":    2,
		}, replicas[name]).(object)
		checkpoint, _ := take(checkpoints, name).(object)
		maps.Copy(replica, checkpoint)
		list = append(list, replica)
	}
	if list != nil {
		contents["replicas"] = list
	}
}

// configText returns the scenario's settings, followed by the defaults of the keys that
// they neither set nor remove with "# unset KEY".
func configText(id int, roles string, voters []any, settings string) string {
	var addresses, listeners []string
	for _, voter := range voters {
		addresses = append(addresses, fmt.Sprintf("%v@kafka%[1]v:9093", voter))
	}
	if strings.Contains(roles, "broker") {
		listeners = append(listeners, "PLAINTEXT://kafka$ID:9092")
	}
	if strings.Contains(roles, "controller") {
		listeners = append(listeners, "CONTROLLER://kafka$ID:9093")
	}

	defaults := []string{
		"process.roles=" + roles,
		"node.id=$ID",
		"controller.quorum.voters=" + strings.Join(addresses, ","),
		"controller.listener.names=CONTROLLER",
		"listeners=" + strings.Join(listeners, ","),
		"log.dirs=/data/$ID",
	}
	for _, line := range defaults {
		key, _, _ := strings.Cut(line, "=")
		isSet := strings.Contains("\n"+settings, "\n"+key+"=")
		isUnset := strings.Contains(settings, "# unset "+key+"\n")
		if !isSet && !isUnset {
			settings += line + "\n"
		}
	}
	return strings.ReplaceAll(settings, "$ID", strconv.Itoa(id))
}

func parseYAML(t testing.TB, text string) object {
	t.Helper()
	var value any
	if err := yaml.Unmarshal([]byte(text), &value); err != nil {
		t.Fatal(err)
	}
	parsed, _ := withStringKeys(value).(object)
	return parsed
}

// withStringKeys converts the keys of nested YAML mappings to strings, as JSON requires.
func withStringKeys(value any) any {
	converted := object{}
	switch value := value.(type) {
	case map[any]any:
		for key, element := range value {
			converted[fmt.Sprint(key)] = withStringKeys(element)
		}
	case object:
		for key, element := range value {
			converted[key] = withStringKeys(element)
		}
	default:
		return value
	}
	return converted
}

// take removes a key from an object and returns its value.
func take(from object, key string) any {
	value := from[key]
	delete(from, key)
	return value
}

// merge returns defaults with changes applied. Objects are merged key by key, null removes
// a key of defaults, and all other values replace the default. An object with the key
// "unknown" or "assumed" sets the certainty of a fact.
func merge(defaults, changes any) any {
	if changes == nil {
		return defaults
	}
	changed, isObject := changes.(object)
	if !isObject || changed["unknown"] != nil {
		return changes
	}
	if assumed, ok := changed["assumed"]; ok {
		return object{"assumed": merge(defaults, assumed), "assumption": changed["assumption"]}
	}

	base, _ := defaults.(object)
	merged := object{}
	maps.Copy(merged, base)
	for key, value := range changed {
		if _, exists := base[key]; exists && value == nil {
			delete(merged, key)
		} else {
			merged[key] = merge(base[key], value)
		}
	}
	return merged
}

// convert decodes a YAML value as if it were JSON.
func convert(t testing.TB, value, target any) {
	t.Helper()
	data, err := json.Marshal(expandNames(t, value))
	if err == nil {
		decoder := json.NewDecoder(bytes.NewReader(data))
		decoder.DisallowUnknownFields()
		err = decoder.Decode(target)
	}
	if err != nil {
		t.Fatalf("invalid facts: %v", err)
	}
}

// expandNames replaces "$certificate HOST [EXPIRY]" with a certificate, and "$NAME" with a UUID.
func expandNames(t testing.TB, value any) any {
	switch value := value.(type) {
	case object:
		expanded := object{}
		for key, element := range value {
			expanded[key] = expandNames(t, element)
		}
		return expanded
	case []any:
		expanded := []any{}
		for _, element := range value {
			expanded = append(expanded, expandNames(t, element))
		}
		return expanded
	case string:
		if arguments, ok := strings.CutPrefix(value, "$certificate "); ok {
			host, expiry, _ := strings.Cut(arguments, " ")
			return namedCertificate(t, host, cmp.Or(expiry, "2999-01-01"))
		}
		// A reference such as ${file:...} and a text of several lines are not names.
		if name, ok := strings.CutPrefix(value, "$"); ok && !strings.ContainsAny(name, "{\n") {
			return NamedID(name)
		}
	}
	return value
}

// notAlphanumeric matches the characters of a path that are replaced in its directory's ID.
var notAlphanumeric = regexp.MustCompile(`[^A-Za-z0-9_]`)

// NamedID returns a UUID whose text starts with name.
func NamedID(name string) string {
	// A UUID has 22 Base64 characters. The last one holds only 2 bits, so it is fixed.
	const freeLength = 21
	padded := name + strings.Repeat("_", freeLength)
	return padded[:freeLength] + "A"
}

// namedCertificate returns a certificate for a host, signed by the certificate for "ca".
// The result is the same on every call.
func namedCertificate(t testing.TB, host, expiry string) []byte {
	t.Helper()

	notAfter, err := time.Parse(time.DateOnly, expiry)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber:          big.NewInt(1),
		Subject:               pkix.Name{CommonName: host},
		DNSNames:              []string{host},
		NotBefore:             time.Unix(0, 0),
		NotAfter:              notAfter,
		IsCA:                  host == "ca",
		BasicConstraintsValid: true,
	}
	issuer := &x509.Certificate{Subject: pkix.Name{CommonName: "ca"}}

	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	der, err := x509.CreateCertificate(nil, template, issuer, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return der
}
