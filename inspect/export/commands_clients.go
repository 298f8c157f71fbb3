package export

import (
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// This file writes the script sections for quotas, SCRAM users and delegation tokens.

// addTo writes the command that sets the quotas of the entity, and records the quotas that
// kafka-configs.sh would reject as lost.
func (q *quota) addTo(s *script) {
	args, entityRejection := q.entityArgs()

	var settings []setting
	for _, key := range sliceutil.SortedKeys(q.Spec.Quotas) {
		switch {
		case entityRejection != "":
			s.recordLossBecause(lostQuota, q.describe(key), entityRejection)
		case !slices.Contains(q.supportedKeys(), key):
			const why = "kafka-configs.sh does not support this quota for the entity type"
			s.recordLossBecause(lostQuota, q.describe(key), why)
		default:
			settings = append(settings, setting{key: key, value: q.Spec.Quotas[key].String()})
		}
	}
	if len(settings) == 0 {
		return
	}

	list, _ := formatAddConfig(settings) // Numbers are always valid in --add-config.
	s.writeCommand(kafkatool.Configure(args, list))
}

// describe returns a phrase that names one of the entity's quotas in a comment.
func (q *quota) describe(key string) string {
	return describeNamed("quota", key) + " of " + strconv.Quote(q.name)
}

// supportedKeys returns the quotas that kafka-configs.sh can set for the entity.
func (q *quota) supportedKeys() []string {
	entity := q.Metadata.Entity
	if len(entity) == 1 && entity[0].Type == "ip" {
		return image.IPQuotaKeys
	}
	return image.ClientQuotaKeys
}

// entityArgs returns the arguments of kafka-configs.sh that select the entity for
// alteration, or the reason why the tool cannot select it.
func (q *quota) entityArgs() (args kafkatool.Entity, rejection string) {
	// The parts of an entity are sorted by type, so the reverse order puts the user before
	// the client ID.
	for _, entity := range slices.Backward(q.Metadata.Entity) {
		typeName, ok := kafkatool.QuotaEntityTypes[entity.Type]
		switch {
		case !ok:
			return nil, "kafka-configs.sh does not support the entity type"
		case entity.Name != nil && !isValidArgument(*entity.Name):
			return nil, "the name cannot be passed on a command line"
		case typeName == "ips" && len(q.Metadata.Entity) > 1:
			return nil, "an IP address cannot be combined with another entity"
		case entity.Default:
			args = append(args, kafkatool.DefaultEntity(typeName)...)
		default:
			// Only the default entity has no name.
			args = append(args, kafkatool.NamedEntity(typeName, *entity.Name)...)
		}
	}
	return args, ""
}

// addTo records each credential as lost, because the metadata has no passwords. A comment
// shows the command that recreates the credential once the password is filled in.
func (u *user) addTo(s *script) {
	name := u.Metadata.Name
	fitsInComment := name != "" && !strings.ContainsFunc(name, unicode.IsControl)

	for _, c := range u.Spec.Credentials {
		s.recordLoss(lostCredential, describeNamed("user", name)+", "+c.Mechanism)
		if !fitsInComment {
			continue
		}

		credential := kafkatool.Setting(c.Mechanism, "iterations="+strconv.Itoa(int(c.Iterations))+",password=…")
		call := kafkatool.Configure(kafkatool.NamedEntity("users", name), credential)
		s.writeComment("  if you know the password, run: " + string(s.appendCommand(nil, call)))
	}
}

// addTo records the token as lost, because no tool can recreate it.
func (t *token) addTo(s *script) {
	s.recordLoss(lostToken, describeNamed("delegation token", t.Metadata.ID)+" of "+t.Spec.Owner)
}
