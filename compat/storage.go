package compat

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// What kafka-storage format prints in some releases and not in others, as seen with 3.3.2 … 4.4.0.
var (
	// repeatsLines: every line follows all lines before it once more.
	repeatsLines = release.Range{Since: release.V3_7, Until: release.V3_7}
	// namesKinds: a line says what kind of directory it is about.
	namesKinds = release.Since(release.V3_9)
	// printsBootstrap: the bootstrap records are printed, keys of SCRAM users included.
	printsBootstrap = release.Since(release.V4_2)
	// warnings are printed where a version that is not ready for production is allowed.
	warnings = map[release.Release]string{
		release.V3_7: "WARNING: using pre-production metadata version %s.", release.V3_8: "WARNING: using pre-production metadata.version %s.",
	}
)

// avoidsDashes: Uuid.randomUuid rejects an ID with a dash anywhere, not only at the start.
var avoidsDashes = release.Since(release.V4_4)

// RandomUUID returns an ID that kafka-storage random-uuid of the given release could print.
func RandomUUID(as release.Release, random io.Reader) (clusterid.ID, error) {
	for {
		id, err := clusterid.New(random)
		if err != nil || !avoidsDashes.Contains(as) || !strings.Contains(id.String(), "-") {
			return id, err
		}
	}
}

// FormatLines returns what kafka-storage format of the plan's release prints when it has carried out the plan.
func FormatLines(p *format.Plan) []string {
	var lines []string
	if warning := warnings[p.Release]; warning != "" && !p.MetadataVersion.Stable(p.Release) {
		lines = append(lines, fmt.Sprintf(warning, p.MetadataVersion.Name))
	}
	skipped := p.Skipped.In(metaprops.Unreadable)
	for _, dir := range java.HashOrder(skipped, java.StringHash, max(java.CopyBuckets(len(skipped)), java.DefaultBuckets)) {
		lines = append(lines, fmt.Sprintf("I/O error trying to read log directory %s. Ignoring...", dir))
	}
	if len(p.Directories) == 0 {
		return append(lines, p.Lines()...)
	}
	if printsBootstrap.Contains(p.Release) {
		lines = append(lines, bootstrapNotice(p))
	}
	dirs := append(text.Each(p.Directories, func(d stage.Work) string { return d.Dir }), p.Again...)
	slices.Sort(dirs)
	order := dirs
	switch {
	case repeatsLines.Contains(p.Release):
		order = nil
		for i := range dirs {
			order = append(order, workOrder(p.Formatted, dirs[:i+1])...)
		}
	case !release.FormatsByName.Contains(p.Release):
		order = workOrder(p.Formatted, dirs)
	}
	for _, dir := range order {
		if namesKinds.Contains(p.Release) {
			dir = p.Kind(dir) + " " + dir
		}
		lines = append(lines, fmt.Sprintf("Formatting %s with metadata.version %s.", dir, p.MetadataVersion.Name))
	}
	return lines
}

// workOrder returns the order in which 3.7 and later go over the empty directories: that of a hash map into which the
// formatted ones were copied first, then of a second one (MetaPropertiesEnsemble.Copier).
func workOrder(formatted, empty []string) []string {
	first := java.HashOrder(slices.Concat(formatted, empty), java.StringHash, java.CopyBuckets(len(formatted)))
	rest := slices.DeleteFunc(first, func(dir string) bool { return !slices.Contains(empty, dir) })
	return java.HashOrder(rest, java.StringHash, java.DefaultBuckets)
}

func bootstrapNotice(p *format.Plan) string {
	records := make([]string, len(p.Records))
	for i, record := range p.Records {
		switch r := record.(type) {
		case *metadata.FeatureLevelRecord:
			records[i] = fmt.Sprintf("FeatureLevelRecord(name='%s', featureLevel=%d)", r.Name, r.FeatureLevel)
		case *metadata.UserScramCredentialRecord:
			records[i] = fmt.Sprintf("UserScramCredentialRecord(name='%s', mechanism=%d, salt=%s, storedKey=%s, serverKey=%s, iterations=%d)",
				r.Name, r.Mechanism, signedBytes(r.Salt), signedBytes(r.StoredKey), signedBytes(r.ServerKey), r.Iterations)
		}
		records[i] = "ApiMessageAndVersion(" + records[i] + " at version 0)"
	}
	return fmt.Sprintf("Bootstrap metadata: BootstrapMetadata(records=[%s], metadataVersionLevel=%d, source=format command)",
		strings.Join(records, ", "), p.MetadataVersion.Level)
}

// signedBytes is java.util.Arrays.toString of bytes.
func signedBytes(raw []byte) string {
	signed := make([]int8, len(raw))
	for i, b := range raw {
		signed[i] = int8(b)
	}
	return strings.ReplaceAll(fmt.Sprint(signed), " ", ", ")
}

// What kafka-metadata-quorum remove-controller does in some releases, as seen with 3.9.2 … 4.4.0.
var (
	// UnregistersControllers are the releases that have the --unregister flag.
	UnregistersControllers = release.Since(release.V4_4)
	// doublesSpace: two spaces precede "KRaft controller".
	doublesSpace = release.Until(release.V4_3)
)

// RemovedController returns the line that remove-controller prints after it has removed a voter.
func RemovedController(as release.Release, dryRun bool, id int32, directory clusterid.ID) string {
	verb := "Removed"
	if dryRun {
		verb = "DRY RUN of removing"
	}
	if doublesSpace.Contains(as) {
		verb += " "
	}
	return fmt.Sprintf("%s KRaft controller %d with directory id %s", verb, id, directory)
}

// UnregisteredController returns the second line that remove-controller --unregister prints.
func UnregisteredController(dryRun bool, id int32) string {
	if dryRun {
		return fmt.Sprintf("DRY RUN of unregistering KRaft controller %d", id)
	}
	return fmt.Sprintf("Unregistered KRaft controller %d", id)
}

// AddedController returns the line that add-controller prints after it has added a voter.
func AddedController(dryRun bool, m quorum.Member) string {
	verb := "Added"
	if dryRun {
		verb = "DRY RUN of adding"
	}
	endpoints := make([]string, len(m.Endpoints))
	for i, e := range m.Endpoints {
		endpoints[i] = quorum.EndpointText(e.Name, e.Host, e.Port)
	}
	return fmt.Sprintf("%s controller %d with directory id %s and endpoints: %s",
		verb, m.ID, m.DirectoryID, strings.Join(endpoints, ", "))
}

// QuorumStatus returns what kafka-metadata-quorum describe --status prints.
func QuorumStatus(q *quorum.Status, as release.Release) string {
	lag, late := int64(0), int64(0)
	for _, voter := range q.Voters {
		if voter.Lag > lag {
			lag, late = voter.Lag, voter.CaughtUpAgo
		}
	}
	list := func(replicas []quorum.Replica) string {
		nodes := make([]string, len(replicas))
		for i, r := range replicas {
			nodes[i] = fmt.Sprintf(`{"id": %d`, r.ID)
			switch {
			case r.DirectoryID != "":
				nodes[i] += fmt.Sprintf(`, "directoryId": "%s"`, r.DirectoryID)
			case as < release.V4_0:
				nodes[i] += `, "directoryId": null`
			}
			if len(r.Endpoints) > 0 {
				nodes[i] += `, "endpoints": ["` + strings.Join(r.Endpoints, `", "`) + `"]`
			}
			nodes[i] += "}"
		}
		return "[" + strings.Join(nodes, ", ") + "]"
	}
	return fmt.Sprintf(`ClusterId:              %s
LeaderId:               %d
LeaderEpoch:            %d
HighWatermark:          %d
MaxFollowerLag:         %d
MaxFollowerLagTimeMs:   %d
CurrentVoters:          %s
CurrentObservers:       %s
`, q.ClusterID, q.LeaderID, q.LeaderEpoch, q.HighWatermark, lag, late, list(q.Voters), list(q.Observers))
}

// QuorumReplication returns what kafka-metadata-quorum describe --replication prints; human says how long ago nodes fetched, in place of times.
func QuorumReplication(q *quorum.Status, human bool, now time.Time) string {
	rows := [][]string{{"NodeId", "DirectoryId", "LogEndOffset", "Lag", "LastFetchTimestamp", "LastCaughtUpTimestamp", "Status"}}
	add := func(r quorum.Replica, role string) {
		at := func(ago int64) string {
			switch then := q.Now - ago; {
			case ago < 0:
				return "-1"
			case human:
				return fmt.Sprintf("%d ms ago", now.UnixMilli()-then)
			default:
				return strconv.FormatInt(then, 10)
			}
		}
		rows = append(rows, []string{
			strconv.Itoa(int(r.ID)), cmp.Or(r.DirectoryID, clusterid.Zero.String()), strconv.FormatInt(r.LogEndOffset, 10), strconv.FormatInt(r.Lag, 10),
			at(r.FetchedAgo), at(r.CaughtUpAgo), role,
		})
	}
	if leader := q.Voter(q.LeaderID); leader != nil {
		add(*leader, "Leader")
	}
	for _, voter := range q.Voters {
		if voter.ID != q.LeaderID {
			add(voter, "Follower")
		}
	}
	for _, observer := range q.Observers {
		add(observer, "Observer")
	}
	var b strings.Builder
	for _, row := range rows {
		for i, cell := range row {
			width := 0
			for _, other := range rows {
				width = max(width, len(other[i]))
			}
			fmt.Fprintf(&b, "%-*s\t", width, cell)
		}
		b.WriteByte('\n')
	}
	return b.String()
}
