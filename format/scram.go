package format

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"math/big"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/scram"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file converts --add-scram values to credential records. The values contain
// passwords, so errors must never quote them.

// The bounds and the default of the iteration count, from
// org.apache.kafka.common.security.scram.internals.ScramMechanism.
const (
	minScramIterations     = 4096
	maxScramIterations     = 16384
	defaultScramIterations = 4096
)

// scramFields holds the FIELD=VALUE pairs of an --add-scram value.
type scramFields map[string]string

func (f scramFields) has(name string) bool {
	_, ok := f[name]
	return ok
}

// scramRecords returns a credential record for each SCRAM user, in the order given.
func (r *Request) scramRecords(version release.MetadataVersion) ([]metadata.Record, error) {
	if len(r.Scram) > 0 && version.Level < release.LevelScram {
		return nil, usageErrorf("use --release-version 3.5 or later",
			"metadata.version %s does not support SCRAM users", version.Name)
	}

	const hint = "use SCRAM-SHA-256=[name=alice,password=...], or for a hashed password, " +
		"SCRAM-SHA-256=[name=alice,iterations=N,salt=BASE64,saltedpassword=BASE64]"
	var records []metadata.Record
	for i, argument := range r.Scram {
		user, err := r.parseScramUser(argument)
		if err != nil {
			return nil, usageErrorf(hint, "%sinvalid SCRAM user: %s", r.ScramSources[i], err)
		}
		records = append(records, user)
	}
	return records, nil
}

// parseScramUser parses one --add-scram value.
func (r *Request) parseScramUser(argument string) (*metadata.UserScramCredentialRecord, error) {
	parseFields := parseScramFields
	if !r.hasBehavior(release.ChoosesLevels) {
		// Before 3.9, Kafka ignores everything after the first space.
		argument, _, _ = strings.Cut(argument, " ")
		parseFields = parseLegacyScramFields
	}

	name, fieldList, _ := strings.Cut(java.Trim(argument), "=")
	mechanism, known := scram.Mechanisms[name]
	if !known {
		return nil, errors.New("the value must begin with SCRAM-SHA-256= or SCRAM-SHA-512=")
	}

	fields, err := parseFields(fieldList)
	if err != nil {
		return nil, err
	}
	return newScramRecord(mechanism, fields, r.Rand)
}

// parseScramFields parses "[FIELD=VALUE,...]" like Kafka 3.9 and later.
//
// Source: org.apache.kafka.metadata.storage.ScramParser.
func parseScramFields(list string) (scramFields, error) {
	inner, opened := strings.CutPrefix(list, "[")
	inner, closed := strings.CutSuffix(inner, "]")
	if !opened || !closed {
		return nil, errors.New("the fields after the mechanism must be enclosed in [ ]")
	}

	validNames := []string{"name", "password", "salt", "iterations", "saltedpassword"}
	fields := scramFields{}
	for field := range strings.SplitSeq(strings.TrimRight(inner, ","), ",") {
		name, value, found := strings.Cut(field, "=")
		if !found || !slices.Contains(validNames, name) {
			return nil, errors.New("each field must be name=, password=, salt=, iterations= or saltedpassword= " +
				"(a password cannot contain a comma)")
		}

		isQuoted := len(value) > 1 && value[0] == '"' && value[len(value)-1] == '"'
		if isQuoted {
			value = value[1 : len(value)-1]
		}
		fields[name] = value
	}
	return fields, nil
}

// parseLegacyScramFields parses "[FIELD=VALUE,...]" like Kafka 3.5 to 3.8, which ignore
// unknown fields and remove all quotes.
//
// Source: kafka.tools.StorageTool.
func parseLegacyScramFields(list string) (scramFields, error) {
	if len(list) < 2 {
		return nil, errors.New("the fields after the mechanism are missing")
	}

	// Kafka drops the first and the last character without checking that they are brackets.
	inner := list[1 : len(list)-1]
	fields := scramFields{}
	for field := range strings.SplitSeq(strings.TrimRight(inner, ","), ",") {
		name, value, _ := strings.Cut(field, "=")

		// A second equals sign ends the value, unless it is inside quotes.
		end := strings.IndexByte(value, '=')
		if end >= 0 && hasPairedQuotes(value[end:]) {
			value = value[:end]
		}
		if value == "" || !hasPairedQuotes(field) {
			return nil, errors.New("a field has no value or has an unclosed quote")
		}
		fields[name] = strings.ReplaceAll(value, `"`, "")
	}

	switch {
	case fields.has("salt") && !fields.has("iterations"):
		return nil, errors.New("salt requires iterations")
	case fields.has("password") && fields.has("saltedpassword"):
		return nil, errors.New("password and saltedpassword cannot be used together")
	case !fields.has("salt"):
		// These versions use the iteration count only together with a salt.
		delete(fields, "iterations")
	}
	return fields, nil
}

// hasPairedQuotes reports whether s contains an even number of double quotes.
func hasPairedQuotes(s string) bool {
	return strings.Count(s, `"`)%2 == 0
}

// newScramRecord derives the RFC 5802 keys that Kafka stores for a user. If fields has no
// salt, one is read from random.
func newScramRecord(
	mechanism scram.Mechanism, fields scramFields, random io.Reader,
) (*metadata.UserScramCredentialRecord, error) {
	iterations, err := fields.iterations()
	if err != nil {
		return nil, err
	}
	salt, err := java.DecodeBase64(fields["salt"], base64.StdEncoding)
	if err != nil {
		return nil, errors.New("salt is not valid base64")
	}
	saltedPassword, err := java.DecodeBase64(fields["saltedpassword"], base64.StdEncoding)
	if err != nil {
		return nil, errors.New("saltedpassword is not valid base64")
	}

	if err := fields.checkRequired(saltedPassword); err != nil {
		return nil, err
	}

	if !fields.has("salt") {
		salt, err = randomSalt(random)
		if err != nil {
			return nil, err
		}
	}
	if fields.has("password") {
		saltedPassword, err = mechanism.Salted(fields["password"], salt, iterations)
		if err != nil {
			return nil, err
		}
	}

	storedKey, serverKey := mechanism.Keys(saltedPassword)
	return &metadata.UserScramCredentialRecord{
		Name:       fields["name"],
		Mechanism:  mechanism.Code,
		Salt:       salt,
		Iterations: int32(iterations),
		StoredKey:  storedKey,
		ServerKey:  serverKey,
	}, nil
}

// checkRequired checks that the fields have a user name and a password that is not empty.
// saltedPassword is the decoded value of the saltedpassword field.
func (f scramFields) checkRequired(saltedPassword []byte) error {
	if !f.has("name") {
		return errors.New("name is missing")
	}

	isEmpty := f["password"] == ""
	if !f.has("password") {
		if !f.has("salt") {
			return errors.New("either password, or saltedpassword and salt, must be set")
		}
		isEmpty = len(saltedPassword) == 0
	}
	if isEmpty {
		return errors.New("password is empty")
	}
	return nil
}

// iterations returns the validated iteration count, or the default if none is set.
func (f scramFields) iterations() (int, error) {
	if !f.has("iterations") {
		return defaultScramIterations, nil
	}

	n, err := java.ParseInt(f["iterations"], 32)
	if err != nil || n < minScramIterations || n > maxScramIterations {
		return 0, fmt.Errorf("iterations must be a number from %d to %d", minScramIterations, maxScramIterations)
	}
	return int(n), nil
}

// randomSalt returns 130 random bits as base-36 text, like Kafka's
// ScramFormatter.secureRandomBytes.
func randomSalt(random io.Reader) ([]byte, error) {
	raw := make([]byte, 17) // 136 bits
	if _, err := io.ReadFull(random, raw); err != nil {
		return nil, err
	}

	raw[0] &= 0x03 // Keep 2 bits in addition to the 128 bits of the other bytes.
	return []byte(new(big.Int).SetBytes(raw).Text(36)), nil
}
