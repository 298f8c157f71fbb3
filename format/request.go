package format

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/scram"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Request is what a person asks `kafka-storage format` for.
type Request struct {
	Release         release.Release
	Node            *config.Node // the log directories are looked at on its Disk
	ClusterID       string
	ReleaseVersion  *string // the text of --release-version; nil when it was not given
	Features        []string
	Scram           []string
	ScramPlaces     map[int]string // by index in Scram, where a user was read, as errors begin: "users.txt:3: "
	IgnoreFormatted bool           // --ignore-formatted
	// Standalone, NoInitialControllers and InitialControllers choose the kind of quorum (KIP-853).
	Standalone           bool
	NoInitialControllers bool
	InitialControllers   *string // the text of --initial-controllers; nil when it was not given
	// Portable asks for files that mean the same to every release that can read them.
	Portable bool
	// Exact asks for Kafka's behaviour where Kafka is known to fall short: directories that no node starts on, an IPv6 listener that
	// --standalone cannot use.
	Exact bool

	Now  time.Time // the time written into snapshots and meta.properties
	Rand io.Reader
}

var readKeys = []string{
	"process.roles", "node.id", "broker.id", "log.dirs", "log.dir", "metadata.log.dir",
	"controller.quorum.voters", "controller.listener.names", "listeners", "advertised.listeners",
	"inter.broker.protocol.version", "unstable.feature.versions.enable", "unstable.metadata.versions.enable",
}

// Reads reports whether formatting depends on a key of the configuration.
func Reads(key string) bool { return slices.Contains(readKeys, key) }

// releaseVersion returns the version asked for by flag, or by inter.broker.protocol.version where the release reads it.
func (q *Request) releaseVersion() (string, bool) {
	if q.ReleaseVersion != nil {
		return *q.ReleaseVersion, true
	}
	text, set := q.Node.Given("inter.broker.protocol.version")
	return text, set && q.Release <= release.V3_9
}

// requireRoles refuses a configuration without process.roles, which is one of a ZooKeeper cluster.
func (p *planner) requireRoles() error {
	if p.Node.IsBroker() || p.Node.IsController() {
		return nil
	}
	return p.refuseKey("process.roles", "set process.roles to broker, controller or both",
		"process.roles is not set, so this is a ZooKeeper broker; only KRaft nodes can be formatted")
}

// readClusterID takes the cluster ID as the release does: as a UUID in canonical text until 3.6, as any text since.
func (p *planner) readClusterID() error {
	p.ClusterID = p.Request.ClusterID
	if !p.in(release.FormatsByName) {
		return nil
	}
	id, err := clusterid.Parse(p.Request.ClusterID)
	if err != nil {
		return refuse("generate a cluster ID with 'kraftctl random-uuid'", "invalid cluster ID: %s", err)
	}
	p.ClusterID = id.String()
	return nil
}

// collectRecords begins the bootstrap records: metadata.version, then the other features above zero by name
// (kraft.version is a control record).
func (p *planner) collectRecords() error {
	level := func(name string, level int16) {
		p.Records = append(p.Records, &metadata.FeatureLevelRecord{Name: name, FeatureLevel: level})
	}
	level(release.MetadataVersionFeature, p.MetadataVersion.Level)
	for _, name := range slices.Sorted(maps.Keys(p.Levels)) {
		if p.Levels[name] > 0 && name != release.KRaftVersionFeature {
			level(name, p.Levels[name])
		}
	}
	return nil
}

// refuse returns the error for a request that cannot be carried out.
func refuse(hint, format string, args ...any) error {
	return fault.New(fault.Usage, hint, format, args...)
}

// refuseKey is refuse where a key of the configuration is to blame: it names the line.
func (p *planner) refuseKey(key, hint, format string, args ...any) error {
	if line := p.Node.Pos(key).Line; line > 0 {
		return refuse(hint, "%s:%d: %s", p.Node.File, line, fmt.Sprintf(format, args...))
	}
	return refuse(hint, format, args...)
}

// conflict returns the error for a valid request that contradicts what is on disk.
func conflict(hint, format string, args ...any) error {
	return fault.New(fault.Conflict, hint, format, args...)
}

// Bounds and default of the iteration count (org.apache.kafka.common.security.scram.internals.ScramMechanism).
const (
	minScramIterations     = 4096
	maxScramIterations     = 16384
	defaultScramIterations = 4096
)

// readScram adds the records of the SCRAM users, as given.
func (p *planner) readScram() error {
	if len(p.Scram) > 0 && p.MetadataVersion.Level < release.LevelScram {
		return refuse("use --release-version 3.5 or later",
			"metadata.version %s does not support SCRAM users", p.MetadataVersion.Name)
	}
	for i, argument := range p.Scram {
		user, err := p.scramUser(argument)
		if err != nil {
			return refuse("use SCRAM-SHA-256=[name=alice,password=...], or for a hashed password, "+
				"SCRAM-SHA-256=[name=alice,iterations=N,salt=BASE64,saltedpassword=BASE64]",
				"%sinvalid SCRAM user: %s", p.ScramPlaces[i], err)
		}
		p.Records = append(p.Records, user)
	}
	return nil
}

// scramUser reads one --add-scram argument. An error does not repeat it: it holds a password.
func (p *planner) scramUser(argument string) (*metadata.UserScramCredentialRecord, error) {
	split := scramParts
	if !p.in(release.ChoosesLevels) {
		argument, _, _ = strings.Cut(argument, " ")
		split = looseScramParts
	}
	name, rest, _ := strings.Cut(java.Trim(argument), "=")
	mechanism, known := scram.Mechanisms[name]
	if !known {
		return nil, errors.New("the value must begin with SCRAM-SHA-256= or SCRAM-SHA-512=")
	}
	parts, err := split(rest)
	if err != nil {
		return nil, err
	}
	return p.scramRecord(mechanism, parts)
}

// scramParts takes apart what follows the mechanism.
//
// Source: org.apache.kafka.metadata.storage.ScramParser.
func scramParts(text string) (map[string]string, error) {
	inner, opened := strings.CutPrefix(text, "[")
	inner, closed := strings.CutSuffix(inner, "]")
	if !opened || !closed {
		return nil, errors.New("the fields after the mechanism must be enclosed in [ ]")
	}
	parts := map[string]string{}
	for part := range strings.SplitSeq(strings.TrimRight(inner, ","), ",") {
		key, value, found := strings.Cut(part, "=")
		if !found || !slices.Contains([]string{"name", "password", "salt", "iterations", "saltedpassword"}, key) {
			return nil, errors.New(
				"each field must be name=, password=, salt=, iterations= or saltedpassword= (a password " +
					"cannot contain a comma)")
		}
		if len(value) > 1 && value[0] == '"' && value[len(value)-1] == '"' {
			value = value[1 : len(value)-1]
		}
		parts[key] = value
	}
	return parts, nil
}

// looseScramParts does so as Kafka 3.5 to 3.8: whatever stands where the brackets belong is dropped, as all quotes are and what follows another
// equals sign, unknown parts are ignored, and the iterations count only beside a salt, which needs them.
//
// Source: kafka.tools.StorageTool.
func looseScramParts(text string) (map[string]string, error) {
	if len(text) < 2 {
		return nil, errors.New("the fields after the mechanism are missing")
	}
	parts := map[string]string{}
	for part := range strings.SplitSeq(strings.TrimRight(text[1:len(text)-1], ","), ",") {
		key, value, _ := strings.Cut(part, "=")
		if end := strings.IndexByte(value, '='); end >= 0 && strings.Count(value[end:], `"`)%2 == 0 {
			value = value[:end]
		}
		if value == "" || strings.Count(part, `"`)%2 == 1 {
			return nil, errors.New("a field has no value or has an unclosed quote")
		}
		parts[key] = strings.ReplaceAll(value, `"`, "")
	}
	has := func(key string) bool { _, given := parts[key]; return given }
	switch {
	case has("salt") && !has("iterations"):
		return nil, errors.New("salt requires iterations")
	case has("password") && has("saltedpassword"):
		return nil, errors.New("password and saltedpassword cannot be used together")
	case !has("salt"):
		delete(parts, "iterations")
	}
	return parts, nil
}

// scramRecord derives the keys of RFC 5802 that Kafka stores for a user.
func (p *planner) scramRecord(mechanism scram.Mechanism, parts map[string]string) (*metadata.UserScramCredentialRecord, error) {
	iterations, err := scramIterations(parts)
	if err != nil {
		return nil, err
	}
	salt, err := java.DecodeBase64(parts["salt"], base64.StdEncoding)
	if err != nil {
		return nil, errors.New("salt is not valid base64")
	}
	salted, err := java.DecodeBase64(parts["saltedpassword"], base64.StdEncoding)
	_, hasName := parts["name"]
	_, hasSalt := parts["salt"]
	_, hasPassword := parts["password"]
	switch {
	case err != nil:
		return nil, errors.New("saltedpassword is not valid base64")
	case !hasName:
		return nil, errors.New("name is missing")
	case !hasPassword && !hasSalt:
		return nil, errors.New("either password, or saltedpassword and salt, must be set")
	case parts["password"] == "" && (hasPassword || len(salted) == 0):
		return nil, errors.New("password is empty")
	case !hasSalt:
		if salt, err = randomSalt(p.Rand); err != nil {
			return nil, err
		}
	}
	if hasPassword {
		if salted, err = mechanism.Salted(parts["password"], salt, iterations); err != nil {
			return nil, err
		}
	}
	stored, server := mechanism.Keys(salted)
	return &metadata.UserScramCredentialRecord{
		Name: parts["name"], Mechanism: mechanism.Code, Salt: salt, Iterations: int32(iterations),
		StoredKey: stored, ServerKey: server,
	}, nil
}

func scramIterations(parts map[string]string) (int, error) {
	text, given := parts["iterations"]
	if !given {
		return defaultScramIterations, nil
	}
	n, err := java.ParseInt(text, 32)
	if err != nil || n < minScramIterations || n > maxScramIterations {
		return 0, fmt.Errorf("iterations must be a number from %d to %d", minScramIterations, maxScramIterations)
	}
	return int(n), nil
}

// randomSalt is 130 random bits as text in base 36, as ScramFormatter.secureRandomBytes draws them.
func randomSalt(random io.Reader) ([]byte, error) {
	raw := make([]byte, 17)
	if _, err := io.ReadFull(random, raw); err != nil {
		return nil, err
	}
	raw[0] &= 0x03
	return []byte(new(big.Int).SetBytes(raw).Text(36)), nil
}
