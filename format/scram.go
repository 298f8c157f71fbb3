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

var errEmptyPassword = errors.New("password is empty")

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

// parseScramUser parses one --add-scram value, such as
// "SCRAM-SHA-256=[name=alice,password=secret]".
func (r *Request) parseScramUser(argument string) (*metadata.UserScramCredentialRecord, error) {
	// Kafka 3.9 replaced the parser. The old one ignores everything after the first space.
	value := argument
	parseFields := parseScramFields
	if r.Release < release.V3_9 {
		value, _, _ = strings.Cut(argument, " ")
		parseFields = parseLegacyScramFields
	}

	mechanismName, fieldList, _ := strings.Cut(java.Trim(value), "=")
	mechanism, ok := scram.Mechanisms[mechanismName]
	if !ok {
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
	inner, hasOpening := strings.CutPrefix(list, "[")
	inner, hasClosing := strings.CutSuffix(inner, "]")
	if !hasOpening || !hasClosing {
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
		fields[name] = trimQuotes(value)
	}
	return fields, nil
}

// trimQuotes removes one pair of double quotes that encloses s, if there is such a pair.
func trimQuotes(s string) string {
	inner, hasOpening := strings.CutPrefix(s, `"`)
	inner, hasClosing := strings.CutSuffix(inner, `"`)
	if hasOpening && hasClosing {
		return inner
	}
	return s
}

// parseLegacyScramFields parses "[FIELD=VALUE,...]" like Kafka 3.5 to 3.8, which ignore
// unknown fields and remove all quotes.
//
// Source: kafka.tools.StorageTool.
func parseLegacyScramFields(list string) (scramFields, error) {
	if len(list) < len("[]") {
		return nil, errors.New("the fields after the mechanism are missing")
	}

	// Kafka drops the first and the last character without checking that they are brackets.
	inner := list[1 : len(list)-1]
	fields := scramFields{}
	for field := range strings.SplitSeq(strings.TrimRight(inner, ","), ",") {
		name, value, _ := strings.Cut(field, "=")

		// A second equals sign ends the value, unless it is inside quotes. For example,
		// password=a=b has the value a, but password="a=b" has the value a=b.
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

	// Generate the values that were not specified. A password overrides saltedpassword.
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

	if f.has("password") {
		if f["password"] == "" {
			return errEmptyPassword
		}
		return nil
	}

	// A salted password is usable only together with the salt that it was derived with.
	if !f.has("salt") {
		return errors.New("either password, or saltedpassword and salt, must be set")
	}
	if len(saltedPassword) == 0 {
		return errEmptyPassword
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
	const (
		saltBits   = 130
		saltBytes  = (saltBits + 7) / 8
		excessBits = 8*saltBytes - saltBits
	)
	raw := make([]byte, saltBytes)
	if _, err := io.ReadFull(random, raw); err != nil {
		return nil, err
	}

	raw[0] &= 0xff >> excessBits // Clear the high bits of the big-endian number.
	return []byte(new(big.Int).SetBytes(raw).Text(36)), nil
}
