package validate_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// The findings about addresses, as "severity rule".
const (
	doubtfulAdvertised = "warning advertised-address-has-no-listener"
	badClient          = "warning client-address-has-no-broker"
	doubtfulPort       = "warning listener-address-mismatch"
	doubtfulPublished  = "warning advertised-port-not-published"
	badListener        = "warning clients-sent-to-localhost"
	badMapping         = "error port-conflict"
	badAdvertised      = "error advertised-address-has-no-listener"
	badPort            = "error listener-address-mismatch"
	badPublished       = "error advertised-port-not-published"
	badBind            = "error listener-unreachable"
	badVoter           = "error voter-address-has-no-controller"
	doubtfulVoter      = "warning voter-address-has-no-controller"
)

// An addressTest changes a valid file.
type addressTest struct {
	name  string
	edits string // "OLD => NEW", separated by " | "
	want  string // the only finding; empty if the result is valid
	fix   string // a part of the fix; empty if the fix must restore the valid file
}

var mappingInstruction = regexp.MustCompile(`Replace the port mapping with (\S+)\.`)

var setInstruction = regexp.MustCompile(`Set ([\w.]+)=(\S+)\.`)

// applySetInstructions follows each "Set KEY=VALUE." of a fix in the first such variable from a line on.
// It also replaces a port mapping.
func applySetInstructions(text string, f finding.Finding) string {
	lines := strings.SplitAfter(text, "\n")
	if match := mappingInstruction.FindStringSubmatch(f.Fix.Text); match != nil {
		line := f.Line
		if f.Key != "ports" {
			line = f.Related[0].Line
		}
		lines[line-1] = "    ports: ['" + match[1] + "']\n"
	}
	for _, match := range setInstruction.FindAllStringSubmatch(f.Fix.Text, -1) {
		name := strings.ToUpper(strings.ReplaceAll(match[1], ".", "_"))
		variable := regexp.MustCompile(`\b(?:KAFKA_)?` + name + `(?:, value)?: '([^']*)'`)
		for offset := range lines {
			i := (f.Line - 2 + offset) % len(lines) // the listeners precede the advertised listeners
			if span := variable.FindStringSubmatchIndex(lines[i]); span != nil {
				lines[i] = lines[i][:span[2]] + match[2] + lines[i][span[3]:]
				break
			}
		}
	}
	return strings.Join(lines, "")
}

func faultsIn(t *testing.T, text string) (faults []finding.Finding, summary string) {
	t.Helper()

	report := checkFiles(t, filesOf("-- kafka.yaml --\n"+text), validate.Options{Release: release.V4_1})
	faults = sliceutil.Filter(report.Findings, func(f finding.Finding) bool { return f.Severity > finding.Info })
	rules := sliceutil.Map(faults, func(f finding.Finding) string { return f.Severity.String() + " " + f.Rule })
	return faults, strings.Join(rules, ", ")
}

// runAddressTests verifies the finding of each test, and that following its fix leaves no finding.
func runAddressTests(t *testing.T, valid string, tests []addressTest) {
	t.Helper()

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			text := valid
			for edit := range strings.SplitSeq(test.edits, " | ") {
				from, to, _ := strings.Cut(edit, " => ")
				if !strings.Contains(text, from) {
					t.Fatalf("the file does not contain %q", from)
				}
				text = strings.ReplaceAll(text, from, to)
			}

			faults, got := faultsIn(t, text)
			if got != test.want {
				t.Fatalf("after %q: got findings %q, want %q", test.edits, got, test.want)
			}
			if got == "" {
				return
			}

			fix := faults[0].Fix.Text
			fixed := applySetInstructions(text, faults[0])
			if !strings.Contains(fix, test.fix) || test.fix == "" && fixed != valid {
				t.Fatalf("after %q: got fix %q, want %q or, if that is empty, the valid value",
					test.edits, fix, test.fix)
			}
			for _, f := range faults[1:] {
				if f.Rule == faults[0].Rule {
					fixed = applySetInstructions(fixed, f)
				}
			}
			if strings.Contains(fix, "9092 with 9094 in any health check") {
				fixed = strings.Replace(fixed, "localhost 9092", "localhost 9094", 1)
			}
			if _, left := faultsIn(t, fixed); left != "" && (fixed != text || setInstruction.MatchString(fix)) {
				t.Errorf("after %q and the fix %q: got findings %q, want none", test.edits, fix, left)
			}
		})
	}
}

const composeWithClient = `services:
  kafka:
    image: apache/kafka:4.1.0
    ports: ['9092:9092']
    #broker
    environment: &kafka
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: '1@kafka:9093'
      KAFKA_LISTENERS: 'IN://:29092,HOST://:9092,CONTROLLER://:9093'
      KAFKA_ADVERTISED_LISTENERS: 'IN://kafka:29092,HOST://localhost:9092'
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'IN:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT'
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_INTER_BROKER_LISTENER_NAME: IN
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1
  app:
    image: example/app
    #client
    environment: {BROKERS: 'kafka:29092'}
#end
`

func TestComposeAddresses(t *testing.T) {
	const (
		copied   = "//kafka: => //broker:"
		swapped  = "IN://kafka => IN://localhost | HOST://localhost => HOST://kafka"
		probe    = " | #broker => healthcheck: {test: nc -z localhost 9094}"
		external = " | #end => networks: {default: {external: true}}"
	)
	runAddressTests(t, composeWithClient, []addressTest{
		{"valid", "", "", ""},
		{"copied host", copied, badAdvertised, ""},
		{"misspelled host", "//kafka: => //kafak:", badAdvertised, ""},
		{"copied host, published", copied + " | ['9092 => ['29092:29092', '9092", badAdvertised, "//kafka:29092,"},
		{"unrelated extra host", copied + " | #broker => extra_hosts: ['db:192.0.2.1']", badAdvertised, "//kafka:"},
		{"reference is kept", copied + " | localhost => ${IP:-localhost}", badAdvertised, "${IP:-localhost}"},
		{"container name", copied + " | #broker => container_name: broker", "", ""},
		{"host name", copied + " | #broker => hostname: ${NAME:-Broker}", "", ""},
		{"unknown container name", copied + " | #broker => container_name: ${NAME}", "", ""},
		{"alias", copied + " | #broker => networks: {default: {aliases: [broker]}}", "", ""},
		{"proxy", copied + " | #end =>   broker: {image: example/proxy}", "", ""},
		{"default container name", "//kafka: => //shop-kafka-1:", "", ""},
		{"unknown host", "//kafka: => //${HOST}:", "", ""},
		{"public name", "//kafka: => //kafka.example.com:", "", ""},
		{"name of the machine", "localhost => buildbox", "", ""},
		{"hosts file of the machine", "localhost:9092 => kafka:19092 | '9092: => '19092:", "", ""},
		{"wildcard", "//kafka: => //0.0.0.0:", "error advertised-unroutable", ""},

		{"voter on localhost", "1@kafka => 1@localhost | //:9093 => //kafka:9093", badBind, "CONTROLLER://:9093."},
		{
			"inter-broker address on localhost", "NAME: IN => NAME: HOST | //:9092 => //kafka:9092",
			"warning listener-unreachable", "HOST://:9092,",
		},
		{"only the host uses localhost", "//:9092 => //kafka:9092", "", ""},
		{"bound hosts", "//:29092 => //broker:29092 | //:9093 => //broker:9093", badBind, ""},
		{"bound host, external network", "//:9093 => //b:9093" + external, "warning listener-unreachable", "//:9093."},
		{"bound to the host name", "//:9093 => //Broker:9093 | #broker => hostname: broker", "", ""},
		{"not advertised", ",HOST://localhost:9092 =>  | 'kafka:29092 => 'kafka:9092", badClient, "=kafka:29092."},
		{"printed address", "#client => command: sh -c 'echo use --bootstrap-server localhost:9092'", "", ""},
		{"tool after echo", "#client => command: sh -c 'echo a|kcat -b kafka:9092'", badListener, "kafka:29092"},

		{"advertised port", "//kafka:29092 => //kafka:29093", badPort, ""},
		{"port of another listener", "//kafka:29092 => //kafka:9092", badPort, ""},
		{"bound port", "//:29092 => //:29093", doubtfulPort, ""},
		{"host port", "localhost:9092 => localhost:9094", doubtfulPublished, ""},
		{"bound port for the host", "//:9092 => //:9094", doubtfulPublished, "9092:9094"},
		{"remapped port", "'9092: => '127.0.0.1:19092:", doubtfulPublished, "mapping with 127.0.0.1:9092:9092."},
		{"no published port", "'9092:9092' => ", "", ""},
		{"probed controller port", "//:9093 => //:9094" + probe, "error voter-endpoint-mismatch", "1@kafka:9094."},
		{"probed port", "IN://:29092 => IN://:9094 | 'kafka:29092 => ' | kafka:29092 => kafka:9092 | " +
			"HOST://:9092, =>  | ,HOST://localhost:9092 => " + probe, badPort, "IN://kafka:9094."},
		{"wrong listener published", "9092:9092 => 9092:29092", doubtfulPublished, "mapping with 9092:9092"},
		{"listener for tools in the container", "9092:9092 => 29092:29092", "", ""},
		{"port at an IP address", "localhost:9092 => 192.0.2.1:9094", doubtfulPublished, "192.0.2.1:9092."},
		{"port at the Docker host", "localhost:9092 => host.docker.internal:9094", doubtfulPublished, "internal:9092."},
		{"translated port", "localhost:9092 => localhost:9094 | '9092: => '9094:", "", ""},
		{"load balancer", "localhost:9092 => kafka.example.com:443", "", ""},

		{"swapped hosts", swapped, badListener, ""},
		{"swapped hosts, both in use", swapped + " | #client => command: kcat -b kafka:9092", badListener, "BROKERS="},
		{"client of the host's listener", "'kafka:29092 => 'kafka:9092", badListener, ""},
		{"client through the Docker host", "'kafka:29092 => 'host.docker.internal:9092", badListener, ""},
		{"client of localhost", "'kafka:29092 => 'localhost:9092", badClient, ""},
		{"client of the controller", "'kafka:29092 => 'kafka:9093", badClient, ""},
		{"client of a closed port", "'kafka:29092 => 'kafka:19092", badClient, ""},
		{"client of a copied host", "'kafka:29092 => 'broker:29092", badClient, ""},
		{"client with a scheme", "'kafka:29092 => 'PLAINTEXT://kafka:9092", badListener, "=PLAINTEXT://kafka:29092."},
		{"client on another network", "#client => networks: [web]", badClient, "Add service app to a network"},
		{"tool", "#client => command: kcat -b kafka:9092 -L", badListener, "kafka:9092 with kafka:29092"},
		{"client on the host", "'kafka:29092 => 'localhost:9092 | #client => network_mode: host", "", ""},
		{"client as a sidecar", "'kafka:29092 => 'localhost:9092 | #client => network_mode: service:kafka", "", ""},
		{"client of another project", "'kafka:29092 => 'events:9092" + external, "", ""},
		{"client with a link", "'kafka:29092 => 'bus:29092 | #client => links: ['kafka:bus']", "", ""},
		{"client with a spare address", "'kafka:29092 => 'kafka:29092,kafka2:29092", "", ""},
		{"address for the host", "BROKERS: 'kafka:29092 => EXTERNAL_BROKERS: 'localhost:9092", "", ""},
		{"tool in the broker", "#client => command: docker exec kafka kcat -b localhost:9092", "", ""},
		{"metrics", "BROKERS: 'kafka:29092 => KAFKA_JMX_URL: 'kafka:9999", "", ""},
		{"other kind of broker", "'kafka:29092 => 'mqtt:1883", "", ""},

		{"voter host", "1@kafka => 1@broker", badVoter, ""},
		{"voter on an external network", "1@kafka => 1@broker" + external, doubtfulVoter, "=1@kafka:9093."},
		{"voter port", "@kafka:9093 => @kafka:9092", "error voter-endpoint-mismatch", ""},
		{"controller port", "//:9093 => //:9094", "error voter-endpoint-mismatch", ""},
		{
			"bootstrap server", "VOTERS: '1@kafka => BOOTSTRAP_SERVERS: 'kafak | apache/ => example/",
			doubtfulVoter, "=kafka:9093.",
		},
		{"shared port", "//:29092 => //:9092", "error kafka-rejects", ""},
	})
}

func TestAddressesOfTwoServices(t *testing.T) {
	valid := strings.Replace(composeWithClient, "'kafka:29092'", "'kafka:29092,second:29092'", 1) + `  second:
    image: apache/kafka:4.1.0
    ports: ['9094:9092']
    environment:
      <<: *kafka
      KAFKA_NODE_ID: 2
      KAFKA_PROCESS_ROLES: broker
      KAFKA_LISTENERS: 'IN://:29092,HOST://:9092'
      KAFKA_ADVERTISED_LISTENERS: 'IN://second:29092,HOST://localhost:9094'
`
	runAddressTests(t, valid, []addressTest{
		{"valid", "", "", ""},
		{"host of the peer", "//second => //kafka", "error " + rules.AdvertisedCollision.Slug, ""},
		{"host port of the peer", "localhost:9094 => localhost:9092", badPublished, ""},
		{"service name for the host", "localhost:9094 => second:9094", doubtfulPublished, ""},
		{"no name for the host", "localhost:9094 => :9092", doubtfulPublished, ""},
		{"second mapping copied", "'9094: => '9092:", badMapping, "mapping with 9094:9092."},
		{"first mapping copied", "'9092: => '9094:", badMapping, "mapping with 9092:9092."},
		{"mapping and address copied", "9094 => 9092", badMapping, "unused port for listener HOST"},
		{"shared metrics port", "9092'] => 9092', '9101:9101']", badMapping, "host port 9101"},
		{"two host addresses", "['9092 => ['127.0.0.1:80:80', '9092 | ['9094 => ['127.0.0.2:80:80', '9094", "", ""},
		{
			"container port advertised twice", "localhost:9094 => localhost:9092 | '9092: => '9095:",
			doubtfulPublished + ", " + doubtfulPublished, "localhost:9095.",
		},
		{"mapping omitted", "'9094:9092' => ", doubtfulPublished, "mapping 9094:9092 to service second"},
		{
			"probed listener with the peer's port",
			"localhost:9094 => localhost:9092 | ports: ['9094 => healthcheck: {test: nc -z localhost 9092}\n" +
				"    ports: ['9094", badPublished, "9092 with 9094 in any health check",
		},
		{
			"shared volume",
			"    ports: =>     volumes: ['data:/tmp']\n    ports:", "error data-dir-shared", "volume in service second",
		},
		{"host port between brokers", "//second:29092 => //second:9094", badPort, ""},
		{"client of both host listeners", "29092,second:29092 => 9092,second:9092", badListener, ""},
		{"client of both host ports", "kafka:29092,second:29092 => localhost:9092,localhost:9094", badClient, ""},
		{"client with one typo", ",second => ,secnod", badClient, ""},
	})

	t.Run("inter-broker listener of the host", func(t *testing.T) {
		withInternal := strings.NewReplacer("NAME: IN", "NAME: 'HOST'", "kafka:29092,second:29092", "").Replace(valid)
		withoutInternal := regexp.MustCompile(`IN://\w*:29092,`).ReplaceAllString(withInternal, "")
		for want, text := range map[string]string{"'IN'": withInternal, "'CONTAINERS'": withoutInternal} {
			faults, _ := faultsIn(t, text)
			for _, f := range faults {
				text = applySetInstructions(text, f)
			}
			_, left := faultsIn(t, text)
			if left != "" || !strings.Contains(text, want) || strings.Count(text, "HOST://localhost") != 2 {
				t.Errorf("got findings %q, want none, listener %s and an unchanged HOST in:\n%s", left, want, text)
			}
		}
	})
}

// TestListenerForContainers verifies that the fix keeps a broker's only listener for the clients on the host.
func TestListenerForContainers(t *testing.T) {
	text := strings.NewReplacer("IN://:29092,", "", "IN://kafka:29092,", "", "NAME: IN", "NAME: HOST",
		"'kafka:29092", "'kafka:9092").Replace(composeWithClient)
	faults, got := faultsIn(t, text)
	if got != badListener {
		t.Fatalf("got findings %q, want %q for:\n%s", got, badListener, text)
	}

	if steps := faults[0].Fix.Steps(); len(steps) != 4 {
		t.Errorf("got steps %v, want 4", steps)
	}

	fixed := strings.Replace(applySetInstructions(text, faults[0]), "'kafka:9092", "'kafka:29092", 1)
	if _, left := faultsIn(t, fixed); left != "" || !strings.Contains(fixed, "HOST://localhost:9092") {
		t.Errorf("got findings %q, want none and an unchanged listener HOST in:\n%s", left, fixed)
	}
}

func TestNoWholeValueForKeyWithError(t *testing.T) {
	for _, edit := range []string{
		"IN://:29092,||IN://kafka:29092,||NAME: IN|NAME: HOST|'kafka:29092|'kafka:9092",
		"//:29092|//:29093",
	} {
		text := strings.NewReplacer(strings.Split(edit+"|,CONTROLLER://:9093|", "|")...).Replace(composeWithClient)
		faults, got := faultsIn(t, text)
		if len(faults) != 2 {
			t.Fatalf("after %q: got findings %q, want an error and a warning", edit, got)
		}
		if fix := faults[1].Fix.Text; strings.Contains(fix, "KAFKA_LISTENERS=") {
			t.Errorf("after %q: got fix %q, want no value for KAFKA_LISTENERS", edit, fix)
		}
	}
}

func TestPublishedContainerName(t *testing.T) {
	for host, want := range map[string]bool{"kafka": true, "localhost": false, "kafka.example.com": false} {
		text := strings.Replace(composeWithClient, "localhost", host, 1)
		report := checkFiles(t, filesOf("-- kafka.yaml --\n"+text), validate.Options{Release: release.V4_1})
		_, got := sliceutil.Find(report.Findings, func(f finding.Finding) bool {
			return f.Severity == finding.Info && strings.Contains(f.Fix.Text, "'127.0.0.1 kafka'")
		})
		if got != want {
			t.Errorf("advertised host %s: got suggestion %t, want %t", host, got, want)
		}
	}
}

func TestPublishedListenerWithoutHost(t *testing.T) {
	for edit, want := range map[string]bool{
		"localhost|":         true,
		"KAFKA_ADVERTISED|#": true,

		// An unpublished listener does not serve the host, even if it advertises localhost.
		"localhost|kafka|IN://kafka|IN://localhost|'kafka:29092|'kafka:9092": true,

		"localhost||#broker|hostname: kafka.example.com": false,
	} {
		text := strings.NewReplacer(strings.Split(edit, "|")...).Replace(composeWithClient)
		report := checkFiles(t, filesOf("-- kafka.yaml --\n"+text), validate.Options{Release: release.V4_1})
		if got := hasFinding(report, "advertised-port-not-published"); got != want {
			t.Errorf("after %q: got suggestion %t, want %t", edit, got, want)
		}
	}
}

const podsWithClient = `apiVersion: v1
kind: Service
metadata: {name: kafka-headless, namespace: data}
spec: {clusterIP: None, selector: {app: kafka}}
---
apiVersion: v1
kind: Service
metadata: {name: events, namespace: data}
spec: {selector: {app: kafka}, ports: [{port: 9092, targetPort: client}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kafka, namespace: data}
spec:
  replicas: 3
  serviceName: kafka-headless
  volumeClaimTemplates: [{metadata: {name: data}}]
  template:
    metadata: {labels: {app: kafka}}
    spec:
      securityContext: {fsGroup: 1000}
      containers:
        - name: kafka
          image: apache/kafka:4.1.0
          command: [sh, -c, 'export KAFKA_NODE_ID=${HOSTNAME##*-}; exec /etc/kafka/docker/run']
          ports: [{name: client, containerPort: 9092}]
          volumeMounts: [{name: data, mountPath: /var/lib/kafka/data}]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NS, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: KAFKA_PROCESS_ROLES, value: 'broker,controller'}
            - {name: KAFKA_LISTENERS, value: 'PLAINTEXT://:9092,CONTROLLER://:9093'}
            - {name: KAFKA_ADVERTISED_LISTENERS, value: 'PLAINTEXT://` + podHost + `:9092'}
            - {name: KAFKA_CONTROLLER_LISTENER_NAMES, value: CONTROLLER}
            - {name: KAFKA_CONTROLLER_QUORUM_VOTERS, value: '` + headlessVoters + `'}
            - {name: KAFKA_LOG_DIRS, value: /var/lib/kafka/data/kraft}
            - {name: KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR, value: '3'}
            - {name: KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR, value: '3'}
        #sidecar
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: app, namespace: shop}
spec:
  template:
    metadata: {labels: {app: shop}}
    spec:
      containers: [{name: app, image: example/app, env: [{name: BROKERS, value: 'events.data:9092'}]}]
#end
`

const (
	podHost        = "$(POD).kafka-headless.data.svc.cluster.local"
	headlessVoters = "0@kafka-0.kafka-headless:9093,1@kafka-1.kafka-headless:9093,2@kafka-2.kafka-headless:9093"
)

func TestStatefulSetAddresses(t *testing.T) {
	const (
		together     = " | namespace: shop => namespace: data"
		ownNamespace = ", namespace: data =>  | .data.svc => .$(NS).svc"
		overlay      = " | #end => -- kustomization.yaml --\nresources: [kafka.yaml]\nnamespace: prod"
	)
	runAddressTests(t, podsWithClient, []addressTest{
		{"valid", "", "", ""},
		{"missing Service", ").kafka-headless => ).kafka", badAdvertised, ""},
		{"other Service", ").kafka-headless => ).events", badAdvertised, ""},
		{"Service omitted", ").kafka-headless => )", doubtfulAdvertised, ""},
		{"wrong namespace", ".data.svc => .default.svc", doubtfulAdvertised, ""},
		{"namespace omitted", ".data.svc => .svc", doubtfulAdvertised, ""},
		{"svc omitted", ".data.svc => .data", doubtfulAdvertised, ""},
		{"references are kept", ").kafka-headless.data => ).kafka.$(NS)", badAdvertised, ").kafka-headless.$(NS).svc"},
		{
			"value from a script", "; exec =>  KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://$POD.kafka.data:9092; exec",
			badAdvertised, "Replace .kafka.data:9092 with .kafka-headless.data:9092",
		},
		{"bare pod name", podHost + " => $(POD)" + together, badAdvertised, "$(POD).kafka-headless:9092."},
		{"short name", ".data.svc.cluster.local => ", badAdvertised, "$(POD).kafka-headless.data:9092."},
		{"advertised port", "local:9092 => local:9094", badPort, ""},
		{"bound port", "//:9092 => //:9094", badPort, ""},
		{"short name in one namespace", ".data.svc.cluster.local => " + together, "", ""},
		{"namespace set at deployment", ", namespace: data =>  | .data => .prod", "", ""},
		{"own namespace, which is unknown", ownNamespace, "", ""},
		{"placeholder for the namespace", "namespace: data => namespace: '${NS}' | .data.svc => .$(NS).svc", "", ""},
		{"own namespace in a voter", ownNamespace + " | less:9093 => less.$(NS).svc:9093", "", ""},
		{
			"own namespace, which the voters name", ownNamespace + " | less:9093 => less.prod.svc.cluster.local:9093" +
				" | local:9092' => local:9092,CONTROLLER://$(POD).kafka-headless.$(NS).svc.cluster.local:9093'",
			"", "",
		},
		{
			"own namespace, which only the Services name",
			"{name: kafka, namespace: data} => {name: kafka} | .data.svc => .$(NS).svc", "", "",
		},
		{"namespace set by an overlay", ".data => .prod" + overlay, "", ""},
		{"other cluster domain", "cluster.local => k8s.example", "", ""},
		{"pod IP", podHost + " => $(IP)", "", ""},
		{"public name", podHost + " => $(POD).example.com", "", ""},
		{"private zone", podHost + " => $(POD).kafka.internal", "", ""},
		{"Services in other files", "kind: Service => kind: Other", "", ""},
		{"sidecar", "local:9092 => local:9094 | #sidecar => - {name: proxy, image: example/proxy}", "", ""},
		{
			"native sidecar",
			"local:9092 => local:9094 |   #sidecar => initContainers: [{name: proxy, restartPolicy: Always}]", "", "",
		},
		{
			"init container",
			"local:9092 => local:9094 |   #sidecar => initContainers: [{name: setup}]", badPort, "9092",
		},
		{"selector", "None, selector: {app: kafka} => None, selector: {app: kafak}", badVoter, "selector"},
		{"no headless Service", "{name: kafka-headless => {name: pods", doubtfulVoter, "named kafka-headless"},

		{"selector for the client", "kafka}, ports => kafak}, ports", badClient, "selector of Service events"},
		{"bound to a Service", "//:9092 => //events:9092", "warning listener-unreachable", ""},
		{"bound to the pod", "//:9092 => //" + podHost + ":9092", "", ""},
		{
			"serviceName", "serviceName: kafka-headless => serviceName: kafka",
			badAdvertised + ", " + badVoter, "serviceName: kafka-headless",
		},
		{"client without namespace", "events.data => events", badClient, ""},
		{"client with wrong namespace", "events.data => events.default", badClient, ""},
		{"client with wrong port", "data:9092 => data:29092", badClient, ""},
		{"client with a typo", "events.data => event.data", badClient, ""},
		{"client of localhost", "events.data => localhost", badClient, "Set BROKERS="},
		{"client of the workload's name", "events.data => kafka" + together, badClient, "Set BROKERS="},
		{"workload's name with namespace", "events.data => kafka.data", badClient, "Set BROKERS="},
		{"workload's full name", "events.data => kafka.data.svc.cluster.local", badClient, "Set BROKERS="},
		{"workload's name in another namespace", "events.data => kafka.logs.svc", "", ""},
		{"Service of an operator", "events.data => kafka-kafka-bootstrap.data.svc", "", ""},
		{"client in a Job", "Deployment => Job | data:9092 => data:9093", badClient, "=events.data:9092."},
		{"targetPort", "targetPort: client => targetPort: 9094", badClient, "targetPort"},
		{"client of a pod", "events.data => kafka-1.kafka-headless.data", "", ""},
		{"client of another cluster", "events.data => logs-kafka-bootstrap.logs.svc", "", ""},

		{"voters under another Service", "kafka-headless:9093 => kafka:9093", badVoter, ""},
		{"voters as bare pod names", ".kafka-headless:9093 => :9093", doubtfulVoter, ""},
		{"voters in another namespace", "less:9093 => less.default.svc:9093", doubtfulVoter, "less.data.svc:9093."},
		{"voters with public names", "kafka-headless:9093 => example.com:9093", "", ""},
	})
}

func TestAddressesBehindAService(t *testing.T) {
	const nodePort = "client}]} => client, nodePort: 30092}], type: NodePort}"

	valid := strings.NewReplacer("replicas: 3", "replicas: 1", "'3'", "'1'", headlessVoters, "0@localhost:9093",
		podHost, "events.data").Replace(podsWithClient)
	runAddressTests(t, valid, []addressTest{
		{"valid", "", "", ""},
		{"misspelled Service", "//events => //event", doubtfulAdvertised, ""},
		{"wrong namespace", "//events.data => //events.prod", doubtfulAdvertised, ""},
		{"port not exposed", "//events.data:9092 => //events.data:9094", badAdvertised, ""},
		{"localhost", "//events.data => //localhost", badListener, ""},
		{"targetPort", "targetPort: client => targetPort: 9093", doubtfulAdvertised, "targetPort: 9092"},
		{"name of targetPort", "targetPort: client => targetPort: kafka", doubtfulAdvertised, "targetPort: 9092"},
		{"selector", "kafka}, ports => kafak}, ports", doubtfulAdvertised, "selector"},
		{"wrong node port", nodePort + " | //events.data:9092 => //192.0.2.1:30093", badPublished, ":30092."},
		{"container port at a node", nodePort + " | //events.data => //192.0.2.1", badPublished, ":30092."},
		{"node port at the Service", nodePort + " | //events.data:9 => //events.data:30", badAdvertised, ":9092."},
		{"node port", nodePort + " | //events.data:9092 => //minikube:30092", "", ""},
		{"translated port", "{port: 9092 => {port: 80 | data:9092 => data:80", "", ""},
		{"Service of a proxy", "kafka}, ports => shop}, ports | namespace: shop => namespace: data", "", ""},
	})
}
