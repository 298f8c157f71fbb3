package image

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

func (img *Image) provenanceFields() []Field {
	p := img.Provenance
	return []Field{{Name: "offset", Value: p.Offset}, {Name: "epoch", Value: int64(p.Epoch)}, {Name: "time", Value: Time(p.Timestamp)}}
}

func (img *Image) quorumFields() []Field {
	return []Field{
		{Name: "leader", Value: int64(img.Leader.ID)},
		{Name: "epoch", Value: int64(img.Leader.Epoch)},
		{Name: "since", Value: img.Leader.Offset},
		{Name: "kraftVersion", Value: int64(img.KRaftVersion)},
	}
}

func (img *Image) migrationFields() []Field {
	if img.Migration == nil {
		return []Field{{Value: ""}}
	}
	return []Field{{Value: Name(MigrationStates, *img.Migration)}}
}

func (img *Image) producerFields() []Field {
	if img.ProducerIDs == nil {
		return []Field{{Name: "next", Value: int64(-1)}}
	}
	return []Field{{Name: "next", Value: *img.ProducerIDs}}
}

func (v *Voter) fields() []Field {
	return []Field{
		{Name: "id", Value: int64(v.ID)},
		{Name: "directory", Value: v.Directory.String()},
		{Name: "endpoints", Value: text.Strings(v.Endpoints)},
		{Name: "kraftVersions", Value: v.Versions.String()},
	}
}

func (b *Broker) fields() []Field {
	fields := []Field{
		{Name: "id", Value: int64(b.ID)},
		{Name: "epoch", Value: b.Epoch},
		{Name: "incarnation", Value: b.Incarnation.String()},
		{Name: "state", Value: b.State()},
		{Name: "fenced", Value: b.Fenced},
		{Name: "inControlledShutdown", Value: b.InControlledShutdown},
		{Name: "rack", Value: nullable(b.Rack)},
		{Name: "listeners", Value: text.Strings(b.Endpoints)},
		{Name: "features", Value: rangeTexts(b.Features)},
		{Name: "directories", Value: IDTexts(b.Directories)},
	}
	if len(b.Cordoned) > 0 {
		fields = append(fields, Field{Name: "cordoned", Value: IDTexts(b.Cordoned)})
	}
	if b.MigratingZK {
		fields = append(fields, Field{Name: "migratingZk", Value: true})
	}
	return fields
}

// State returns how a broker stands in one word: "fenced", "shutting-down" or "active".
func (b *Broker) State() string {
	switch {
	case b.Fenced:
		return "fenced"
	case b.InControlledShutdown:
		return "shutting-down"
	}
	return "active"
}

func (c *Controller) fields() []Field {
	return []Field{
		{Name: "id", Value: int64(c.ID)},
		{Name: "incarnation", Value: c.Incarnation.String()},
		{Name: "listeners", Value: text.Strings(c.Endpoints)},
		{Name: "features", Value: rangeTexts(c.Features)},
		{Name: "migrationReady", Value: c.MigrationReady},
	}
}

// HasDirectories reports whether any replica is assigned to a log directory (KIP-858).
func (p *Partition) HasDirectories() bool { return !unassigned(p.Directories) }

// fields must stay in step with partitionEncoder in 'kraftctl inspect state', which writes
// the same fields without allocating.
func (p *Partition) fields() []Field {
	fields := append(make([]Field, 0, 7), // most have directories, too
		Field{Name: "leader", Value: int64(p.Leader)},
		Field{Name: "leaderEpoch", Value: int64(p.LeaderEpoch)},
		Field{Name: "partitionEpoch", Value: int64(p.Epoch)},
		Field{Name: "replicas", Value: p.Replicas},
		Field{Name: "isr", Value: p.ISR},
		Field{Name: "recovery", Value: Name(RecoveryStates, p.Recovery)},
	)
	for _, more := range []struct {
		name string
		list []int32
	}{{"adding", p.Adding}, {"removing", p.Removing}, {"elr", p.ELR}, {"lastKnownElr", p.LastKnownELR}} {
		if len(more.list) > 0 {
			fields = append(fields, Field{Name: more.name, Value: more.list})
		}
	}
	if p.HasDirectories() {
		fields = append(fields, Field{Name: "directories", Value: IDTexts(p.Directories)})
	}
	return fields
}

func (a *ACL) fields() []Field {
	return []Field{
		{Name: "principal", Value: a.Principal},
		{Name: "permission", Value: a.Permission},
		{Name: "operation", Value: a.Operation},
		{Name: "resourceType", Value: a.ResourceType},
		{Name: "resourceName", Value: a.ResourceName},
		{Name: "patternType", Value: a.PatternType},
		{Name: "host", Value: a.Host},
	}
}

func (c *Credential) fields() []Field {
	return []Field{
		{Name: "iterations", Value: int64(c.Iterations)},
		{Name: "salt", Value: c.Salt, Secret: true},
		{Name: "storedKey", Value: c.StoredKey, Secret: true},
		{Name: "serverKey", Value: c.ServerKey, Secret: true},
	}
}

func (t *Token) fields() []Field {
	return []Field{
		{Name: "id", Value: t.ID},
		{Name: "owner", Value: t.Owner},
		{Name: "requester", Value: t.Requester},
		{Name: "renewers", Value: t.Renewers},
		{Name: "issued", Value: t.Issued.String()},
		{Name: "expires", Value: t.Expires.String()},
		{Name: "max", Value: t.Max.String()},
	}
}

func nullable(s metadata.NullString) any {
	if !s.Valid {
		return nil
	}
	return s.String
}

// Time returns a time in ms since 1970 as people and programs read it, in UTC; "" for -1.
func Time(ms int64) string {
	if ms == -1 {
		return ""
	}
	at := time.UnixMilli(ms).UTC()
	b := at.AppendFormat(make([]byte, 0, 32), time.RFC3339) // quicker than any other format
	ms = int64(at.Nanosecond() / 1e6)
	return string(append(b[:len(b)-1], '.', byte('0'+ms/100), byte('0'+ms/10%10), byte('0'+ms%10), 'Z'))
}

// Timestamp is a time in ms since 1970 that reports have as RFC 3339 text. One that is not positive is not known, and left out.
type Timestamp int64

// IsZero reports whether the time is not known, or no RFC 3339 text can say it.
func (t Timestamp) IsZero() bool { return t <= 0 || t >= 253402300800000 } // the year 10000

// String returns the time as [Time] does.
func (t Timestamp) String() string { return Time(int64(t)) }

// MarshalText returns the time as RFC 3339 text.
func (t Timestamp) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText reads RFC 3339 text.
func (t *Timestamp) UnmarshalText(text []byte) error {
	at, err := time.Parse(time.RFC3339, string(text))
	*t = Timestamp(at.UnixMilli())
	return err
}

// Has reports whether a level is in the range.
func (r Range) Has(level int16) bool { return r.Min <= level && level <= r.Max }

// String is the range as Kafka prints it: "1-30", or "1" when it is a single level.
func (r Range) String() string {
	if r.Min == r.Max {
		return strconv.Itoa(int(r.Min))
	}
	return strconv.Itoa(int(r.Min)) + "-" + strconv.Itoa(int(r.Max))
}

// String is the address as "NAME://host:port", with the protocol in brackets where it is not the name.
func (e Endpoint) String() string {
	text := e.Name + "://" + e.Host + ":" + strconv.Itoa(int(e.Port))
	if p := ProtocolName(e.Protocol); p != "" && p != e.Name {
		text += " (" + p + ")"
	}
	return text
}

// rangeTexts returns feature ranges as text, by name.
func rangeTexts(ranges map[string]Range) []string {
	return text.Each(slices.Sorted(maps.Keys(ranges)), func(name string) string { return name + " " + ranges[name].String() })
}

// IDTexts returns IDs as text.
func IDTexts(ids []metadata.UUID) []string { return text.Each(ids, metadata.UUID.String) }
