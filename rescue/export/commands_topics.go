package export

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// maxPartitions is how many partitions a controller makes in one request (ReplicationControlManager.MAX_PARTITIONS_PER_BATCH).
const maxPartitions = 10_000

const maxReassigned = 1000

func (t *topic) create(s *script) {
	if !s.options.Internal && t.Spec.Internal {
		s.comment("skipped internal topic " + t.Metadata.Name + ", which brokers create automatically; use " +
			"--include-internal to create it")
		return
	}
	s.topics++
	what, n := named("topic", t.Metadata.Name), len(t.Spec.Assignment)
	if n == 0 || int(t.Spec.Assignment[n-1].Partition) != n-1 {
		s.lose(lostHoles, what, "")
		return
	}
	assignment, factor := t.place()
	if factor == 0 {
		s.lose(lostPlacement, what, "")
		return
	}
	if !s.options.FactorOnly && slices.ContainsFunc(t.Spec.Assignment, func(p placement) bool { return len(p.Adding)+len(p.Removing) > 0 }) {
		s.comment(what + " was being reassigned and is created with its target replicas")
	}
	var now []string // what kafka-topics.sh takes of the configurations; the others are for kafka-configs.sh
	e := entityTypes["topic"]
	later := slices.DeleteFunc(s.accepted(what, e, &t.Spec.configs), func(one setting) bool {
		if creatable(one.value) {
			now = append(now, "--config", one.key+"="+one.value)
		}
		return creatable(one.value)
	})
	args := []string{"--create", "--if-not-exists", "--topic", t.Metadata.Name}
	switch {
	case s.options.FactorOnly:
		s.createPartitions(t, args, t.Spec.ReplicationFactor, now)
	case assignment != "":
		s.run("kafka-topics.sh", slices.Concat(args, []string{"--replica-assignment", assignment}, now)...)
	default:
		s.createPartitions(t, args, factor, now)
		s.reassign(t)
	}
	s.alter(e, t.Metadata.Name, later)
}

// creatable reports whether kafka-topics.sh --config takes a value as it is.
func creatable(value string) bool {
	return value != "" && len(value) < maxArguments && text.Plain(value) == len(value) && !trimmed(value) && !strings.Contains(value, "=")
}

// place returns the argument of --replica-assignment, "" when the partitions cannot be placed in that way, and the smallest number of replicas a
// partition has.
func (t *topic) place() (assignment string, factor int) {
	var b []byte
	factor = len(t.Spec.Assignment[0].target())
	whole := len(t.Spec.Assignment) <= maxPartitions
	for _, p := range t.Spec.Assignment {
		replicas := p.target()
		whole, factor = whole && len(replicas) == factor, min(factor, len(replicas))
		b = image.AppendNumbers(append(b, ','), replicas, ":")
	}
	if !whole || len(b[1:]) > maxArgument {
		return "", factor
	}
	return string(b[1:]), factor
}

// createPartitions writes the commands that make a topic whose replicas the cluster places.
func (s *script) createPartitions(t *topic, args []string, factor int, configs []string) {
	all := t.Spec.Partitions
	n := min(all, maxPartitions)
	args = append(args, "--partitions", strconv.Itoa(n), "--replication-factor", strconv.Itoa(factor))
	s.run("kafka-topics.sh", append(args, configs...)...)
	if n < all {
		s.comment("A controller creates at most " + strconv.Itoa(maxPartitions) + " partitions per request. If " +
			"you rerun these commands, skip those that succeeded.")
	}
	for n < all {
		n = min(all, n+maxPartitions)
		s.run("kafka-topics.sh", "--alter", "--if-exists", "--topic", t.Metadata.Name, "--partitions", strconv.Itoa(n))
	}
}

type reassignment struct {
	Version    int     `json:"version"`
	Partitions []moved `json:"partitions"`
}

type moved struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Replicas  []int32 `json:"replicas"`
}

func (s *script) reassign(t *topic) {
	for some := range slices.Chunk(t.Spec.Assignment, maxReassigned) {
		plan := reassignment{Version: 1}
		for _, p := range some {
			plan.Partitions = append(plan.Partitions, moved{t.Metadata.Name, p.Partition, p.target()})
		}
		input, _ := json.Marshal(plan) // texts and numbers can always be encoded
		s.pipe(string(input), "kafka-reassign-partitions.sh", "--reassignment-json-file", "/dev/stdin", "--execute", "--additional")
	}
}

type setting struct{ key, value string }

func (r *resource) create(s *script) {
	e, ok := entityTypes[r.Metadata.Type]
	name, what := r.Metadata.Name, named(r.Metadata.Type, r.Metadata.Name)
	if name == "" {
		what = r.Metadata.Type + " default"
	}
	switch {
	case !ok || !e.Contains(s.options.Release):
		s.lose(lostResource, what, "kafka-configs.sh in Kafka "+s.options.Release.String()+" does not support the resource type")
	case name == "" && !e.byDefault:
		s.lose(lostResource, what, "kafka-configs.sh has no default for "+e.name)
	case e.name == "topics":
		s.lose(lostResource, what, "the topic does not exist in the exported metadata")
	case e.name == "brokers" && name != "" && !s.registered(name):
		s.lose(lostResource, what, "the broker is not registered, so kafka-configs.sh would wait indefinitely")
	case strings.IndexByte(name, 0) >= 0:
		s.lose(lostResource, what, "the name cannot be passed on a command line")
	default:
		s.alter(e, name, s.accepted(what, e, &r.Spec))
	}
}

func (s *script) registered(id string) bool {
	n, err := strconv.ParseInt(id, 10, 32)
	return err == nil && s.brokers[int32(n)] != nil
}

// accepted returns the configurations that kafka-configs.sh and the cluster take; the others are reported.
func (s *script) accepted(what string, e entityType, c *configs) []setting {
	for _, key := range c.Hidden {
		reason := lostSecret
		if c.redacted[key] {
			reason = lostRedacted
		}
		s.lose(reason, what+", "+key, "")
	}
	var list []setting
	for _, key := range slices.Sorted(maps.Keys(c.Configs)) {
		why := cmp.Or(s.refusesKey(e, key), e.refusesValue(s.options.Release, key, c.Configs[key]))
		if why != "" {
			s.lose(lostConfig, what+", "+named("configuration", key), why)
		} else {
			list = append(list, setting{key, c.Configs[key]})
		}
	}
	return list
}

type configKey struct{ entityType, name string }

// refusesKey caches [entityType.refuses], which is slow, because all topics use the same few keys.
func (s *script) refusesKey(e entityType, name string) string {
	key := configKey{e.name, name}
	why, found := s.refusals[key]
	if !found {
		why = e.refuses(s.options.Release, name)
		s.refusals[key] = why
	}
	return why
}

// alter writes the command that sets configurations of a resource; there may be none. An empty name is the default.
func (s *script) alter(e entityType, name string, list []setting) {
	if len(list) == 0 {
		return
	}
	args := []string{"--alter", "--entity-type", e.name, "--entity-name", name}
	if name == "" {
		args = append(args[:3], "--entity-default")
	}
	if configs, ok := addConfig(list); ok {
		s.run("kafka-configs.sh", append(args, "--add-config", configs)...)
		return
	}
	lines := text.Each(list, func(one setting) string {
		return java.EscapeKey(one.key, java.ToStream) + "=" + java.EscapeValue(one.value, java.ToStream)
	})
	s.pipe(strings.Join(lines, "\n"), "kafka-configs.sh", append(args, "--add-config-file", "/dev/stdin")...)
}

// addConfig returns the argument of --add-config for configurations; false when a value cannot be known in that way.
func addConfig(list []setting) (string, bool) {
	var pairs []string
	for _, one := range list {
		if text.Plain(one.value) < len(one.value) || trimmed(one.value) || strings.ContainsAny(one.value, "[]") {
			return "", false
		}
		if strings.ContainsAny(one.value, ",=") {
			one.value = "[" + one.value + "]"
		}
		pairs = append(pairs, one.key+"="+one.value)
	}
	all := strings.Join(pairs, ",")
	return all, len(all) <= maxArgument
}

func (q *quota) create(s *script) {
	args, why := q.args()
	var values []setting
	known := clientQuotas
	if len(q.Metadata.Entity) == 1 && q.Metadata.Entity[0].Type == "ip" {
		known = ipQuotas
	}
	for _, key := range slices.Sorted(maps.Keys(q.Spec.Quotas)) {
		reason := why
		if reason == "" && !slices.Contains(known, key) {
			reason = "kafka-configs.sh does not support this quota for the entity type"
		}
		if reason != "" {
			s.lose(lostQuota, named("quota", key)+" of "+strconv.Quote(q.name), reason)
			continue
		}
		values = append(values, setting{key, q.Spec.Quotas[key].String()})
	}
	if quotas, _ := addConfig(values); len(values) > 0 {
		s.run("kafka-configs.sh", append(args, "--add-config", quotas)...)
	}
}

// args returns the arguments that name the entity of a quota, or why there are none.
func (q *quota) args() (args []string, why string) {
	args = []string{"--alter"}
	for _, e := range slices.Backward(q.Metadata.Entity) { // the user before the client ID
		name, ok := quotaTypes[e.Type]
		switch {
		case !ok:
			return nil, "kafka-configs.sh does not support the entity type"
		case e.Name != nil && !sayable(*e.Name):
			return nil, "the name cannot be passed on a command line"
		case name == "ips" && len(q.Metadata.Entity) > 1:
			return nil, "an IP address cannot be combined with another entity"
		case e.Default:
			args = append(args, "--entity-type", name, "--entity-default")
		default:
			args = append(args, "--entity-type", name, "--entity-name", *e.Name)
		}
	}
	return args, ""
}

func (u *user) create(s *script) {
	name := u.Metadata.Name
	for _, c := range u.Spec.Credentials {
		s.lose(lostCredential, named("user", name)+", "+c.Mechanism, "")
		if name != "" && !strings.ContainsFunc(name, unicode.IsControl) {
			value := c.Mechanism + "=[iterations=" + strconv.Itoa(int(c.Iterations)) + ",password=…]"
			s.comment("  if you know the password, run: " + s.call("kafka-configs.sh", "--alter", "--entity-type", "users", "--entity-name", name, "--add-config", value))
		}
	}
}

func (t *token) create(s *script) {
	s.lose(lostToken, named("delegation token", t.Metadata.ID)+" of "+t.Spec.Owner, "")
}
