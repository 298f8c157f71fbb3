package recovery

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// planVersion is the version of the plan file. Increase it only if an older kraftctl would
// misinterpret a new plan. Earlier plans then still open, but [Plan.CheckVersion] refuses them, which
// strands a recovery that is half installed. A corrected decision needs no new version: it changes
// the hash, so a plan that has no seed yet is refused anyway.
const planVersion = 5

var (
	// ErrNotPlan is returned for valid JSON that is not a recovery plan, such as the
	// report of a backup or a restore.
	ErrNotPlan = errors.New("the file is not a recovery plan")
	// ErrUnsupportedPlan is returned for a plan in a format that this build cannot verify.
	ErrUnsupportedPlan = errors.New("the recovery plan was written by another version of kraftctl")
	// ErrModifiedPlan is returned for a plan whose content does not match its hash.
	ErrModifiedPlan = errors.New("the recovery plan does not match its hash, so it was modified or is corrupt")
)

// ParsePlan decodes a plan file and verifies the plan against its hash. It is the only way
// to read a plan. The file is either the JSON report next to the seed or the output of
// --output json; whitespace and the order of keys do not matter.
//
// Anyone who can write the file can also compute a new hash, so only a comparison with the hash
// that the operator has reviewed shows that the plan is authentic.
func ParsePlan(data []byte) (*Plan, error) {
	version, err := readPlanVersion(data)
	if err != nil {
		return nil, err
	}
	unsupported := fmt.Errorf("%w (plan version %d, expected %d)", ErrUnsupportedPlan, version, planVersion)
	if version > planVersion {
		return nil, unsupported
	}

	// If the hash of an older plan matches, the plan was decoded completely.
	plan, err := decodePlan(data)
	if err != nil && version < planVersion {
		return nil, unsupported
	}
	return plan, err
}

// CheckVersion returns a conflict if the plan was decided by rules that this kraftctl no longer follows.
func (p *Plan) CheckVersion() error {
	if p.Version == planVersion {
		return nil
	}
	return conflictError("if no node has received the recovered metadata log, run 'kraftctl recover plan' with "+
		"another --out. Otherwise, finish the recovery with the version of kraftctl that wrote the plan",
		"cannot apply the recovery plan, because this version of kraftctl would decide differently "+
			"(plan version %d, expected %d); nothing was written", p.Version, planVersion)
}

// decodePlan decodes a plan, and verifies it against its hash.
func decodePlan(data []byte) (*Plan, error) {
	var plan Plan
	if err := json.Unmarshal(data, &plan); err != nil {
		return nil, fmt.Errorf("invalid recovery plan: %w", err)
	}

	hash, err := plan.computeHash()
	if err != nil {
		return nil, err
	}
	if hash != plan.Hash {
		return nil, explainHashMismatch(data)
	}

	if err := plan.validate(); err != nil {
		return nil, fmt.Errorf("invalid recovery plan: %w", err)
	}
	return &plan, nil
}

// explainHashMismatch returns the error for a plan that does not match its hash. A later kraftctl can add
// keys without a new planVersion, and its hash covers them.
func explainHashMismatch(data []byte) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&Plan{}); err != nil {
		return fmt.Errorf("%w, or was modified (%w)", ErrUnsupportedPlan, err)
	}
	return ErrModifiedPlan
}

// readPlanVersion returns the version of a plan, or an error if data is not a plan. It decodes
// as little as possible, because the other fields may have changed in a later format.
func readPlanVersion(data []byte) (int, error) {
	var header struct {
		Version int `json:"version"`

		// No other report of kraftctl has any of these keys.
		Hash json.RawMessage `json:"hash"`
		Mode json.RawMessage `json:"quorumKind"`
		Seed json.RawMessage `json:"seed"`
	}
	err := json.Unmarshal(data, &header)
	if _, malformed := errors.AsType[*json.SyntaxError](err); malformed {
		return 0, fmt.Errorf("invalid JSON: %w", err)
	}

	// Unmarshal decodes the remaining fields after a value of the wrong type, so the keys
	// identify a plan even if err is set.
	switch {
	case header.Hash == nil && header.Mode == nil && header.Seed == nil:
		return 0, ErrNotPlan
	case err != nil:
		return 0, fmt.Errorf("invalid recovery plan: %w", err)
	}
	return header.Version, nil
}

// validate checks the file paths, which can be invalid although the hash matches.
func (p *Plan) validate() error {
	for _, file := range p.Files {
		name := strings.TrimPrefix(file.Path, metadataFolder)
		if !filepath.IsLocal(name) || strings.ContainsAny(name, `/\`) {
			return fmt.Errorf("%q is not a valid path for a file of the recovered metadata log", file.Path)
		}
	}
	return nil
}

// computeHash returns the SHA-256 of the plan's compact JSON form, in hexadecimal. It
// covers every field that hashedFields does not clear.
func (p *Plan) computeHash() (string, error) {
	hash := sha256.New()
	if err := p.hashedFields().writeHashInput(hash); err != nil {
		return "", fmt.Errorf("cannot encode the recovery plan: %w", err)
	}
	return hex.EncodeToString(hash.Sum(nil)), nil
}

// hashedFields returns a copy of the plan without the fields that the hash does not cover: those
// that can differ between the review and recover apply. No such field may permit a change to a node.
// TestHashCoversEveryField lists them.
func (p *Plan) hashedFields() *Plan {
	covered := *p

	// The steps quote the hash, and --out may differ between the review and recover apply.
	covered.Hash = ""
	covered.NextSteps = finding.Fix{}
	covered.Out = ""
	covered.Arguments = nil // the same plan can be requested in several ways

	// These fields are only displayed, and they change while brokers keep running.
	covered.Warnings = nil
	covered.Brokers = slices.Clone(p.Brokers)
	for i := range covered.Brokers {
		covered.Brokers[i].Expiring = nil
	}
	covered.TopicData.StaleBackups = nil // the reasons depend on the time
	covered.Copies = slices.Clone(p.Copies)
	for i := range covered.Copies {
		covered.Copies[i].InUse = ""
	}
	covered.Nodes = slices.Clone(p.Nodes)
	for i := range covered.Nodes {
		covered.Nodes[i].Running = false

		// A replacement may be added after the review. Its address only restricts what its host can report.
		if covered.Nodes[i].Dead {
			covered.Nodes[i].FoundAt = nil
		}
	}

	// These offsets grow while brokers keep running, and only the verification uses them.
	covered.HighWatermarks = nil
	return &covered
}

// writeHashInput writes the plan to hash.
func (p *Plan) writeHashInput(hash io.Writer) error {
	// The data about topics can have many megabytes, so it is encoded one topic at a time.
	return errors.Join(
		json.NewEncoder(canonicalWriter{hash}).Encode(p.withoutTopics()),
		hashTopics(hash, "isrBefore", p.InSync, appendISRs),
		hashTopics(hash, "partitionEnds", p.TopicData.Ends, appendEnds),
		hashTopics(hash, "topicIdsByName", p.TopicData.TopicIDs, appendNameForHash),
	)
}

// hashTopics writes each entry of byTopic to hash as the JSON list [KEY,TOPIC,VALUE], in the
// order of the topic names.
func hashTopics[T any](hash io.Writer, key string, byTopic map[string]T, appendJSON func([]byte, T) []byte) error {
	prefix := `["` + key + `",`
	var entry []byte
	for _, topic := range sliceutil.SortedKeys(byTopic) {
		entry = appendNameForHash(append(entry[:0], prefix...), topic)
		entry = appendJSON(append(entry, ','), byTopic[topic])
		entry = append(entry, ']')
		if _, err := hash.Write(entry); err != nil {
			return err
		}
	}
	return nil
}

// appendNameForHash appends a JSON string. Bytes that are not valid UTF-8 are replaced, as they are in
// a plan that was read from a file.
func appendNameForHash(data []byte, name string) []byte {
	if !utf8.ValidString(name) {
		name = string([]rune(name))
	}
	return encode.AppendString(data, name)
}

// appendEnds appends what json.Marshal would return, without an allocation for each partition.
func appendEnds(data []byte, ends []reconcile.PartitionEnd) []byte {
	if ends == nil {
		return append(data, "null"...)
	}

	data = append(data, '[')
	for i, end := range ends {
		if i > 0 {
			data = append(data, ',')
		}
		data = end.Append(append(data, '"')) // the text has nothing to escape
		data = append(data, '"')
	}
	return append(data, ']')
}

// canonicalWriter passes the output of a [json.Encoder] to a hash, without the final newline. It does not
// copy that output, in which the losses can name every partition.
type canonicalWriter struct{ hash io.Writer }

func (w canonicalWriter) Write(data []byte) (int, error) {
	canonical := bytes.TrimSuffix(data, []byte("\n"))

	// The encoder writes a byte that is not valid UTF-8, as a path may contain, as an escaped
	// replacement character. Once decoded, the same character is written unescaped.
	// Escape it in both cases, so that the hash survives a round trip through a file.
	if replacement := []byte("\ufffd"); bytes.Contains(canonical, replacement) {
		canonical = bytes.ReplaceAll(canonical, replacement, []byte(`\ufffd`))
	}
	if _, err := w.hash.Write(canonical); err != nil {
		return 0, err
	}
	return len(data), nil
}

// withoutTopics returns a copy of the plan whose JSON form has the same keys, but only a
// placeholder for the values that have an entry for every topic.
func (p *Plan) withoutTopics() *Plan {
	outline := *p
	if len(p.InSync) > 0 {
		outline.InSync = map[string]ISRList{"": {}}
	}
	if len(p.TopicData.Ends) > 0 {
		outline.TopicData.Ends = reconcile.Ends{"": nil}
	}
	if len(p.TopicData.TopicIDs) > 0 {
		outline.TopicData.TopicIDs = map[string]string{"": ""}
	}
	if len(p.HighWatermarks) > 0 {
		outline.HighWatermarks = HighWatermarks{"": nil}
	}
	return &outline
}

// Report returns a value with the JSON form of the plan. Package encode writes that value one
// topic at a time, so that the report of a large cluster is never in memory.
func (p *Plan) Report() encode.Members {
	outline := p.withoutTopics()
	topicData := encode.Replacements{}
	if len(p.TopicData.Losses) > 0 {
		outline.TopicData.Losses = []reconcile.Loss{{}}
		topicData["recordLosses"] = streamLosses(p.TopicData.Losses)
	}
	if len(p.TopicData.Ends) > 0 {
		topicData["partitionEnds"] = linePerTopic(p.TopicData.Ends, appendEnds)
	}
	if len(p.TopicData.TopicIDs) > 0 {
		topicData["topicIdsByName"] = encode.Sorted(p.TopicData.TopicIDs)
	}

	replacements := encode.Replacements{"topicData": topicData}
	if len(p.InSync) > 0 {
		replacements["isrBefore"] = linePerTopic(p.InSync, appendISRs)
	}
	if len(p.HighWatermarks) > 0 {
		replacements["highWatermarksByTopic"] = encode.Sorted(p.HighWatermarks)
	}
	return encode.Replace(outline, replacements)
}

// streamLosses returns losses in a form that is encoded one partition at a time.
func streamLosses(losses []reconcile.Loss) encode.Items {
	return func(addLoss func(any)) {
		for _, loss := range losses {
			replacements := encode.Replacements{}
			if names := loss.Partitions; len(names) > 0 {
				loss.Partitions = nil
				replacements["topicPartitions"] = encode.Items(func(addName func(any)) {
					for _, name := range names {
						addName(name)
					}
				})
			}
			addLoss(encode.Replace(loss, replacements))
		}
	}
}

// linePerTopic returns the entries of byTopic, sorted by name. A line for each partition or broker ID
// would nearly double the size of a plan file, which 'recover apply' sends to every node.
func linePerTopic[T any](byTopic map[string]T, appendJSON func([]byte, T) []byte) encode.Members {
	return func(add func(string, any)) {
		var value []byte
		for _, topic := range sliceutil.SortedKeys(byTopic) {
			value = appendJSON(value[:0], byTopic[topic])
			add(topic, encode.Compact(value))
		}
	}
}
