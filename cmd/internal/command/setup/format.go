// Package setup has the commands that prepare the directories of a node and show what they are.
package setup

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/user"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// formatOptions are the flags format and ensure share.
type formatOptions struct {
	req        format.Request // what the flags of Kafka's own tool say
	config     cli.ConfigOptions
	scramFiles []string
	owner      string
	dryRun     bool
}

func (o *formatOptions) register(app *cli.App, cmd *cobra.Command) {
	o.config.Register(cmd)
	o.req.Release = release.Newest()
	RegisterRequest(cmd, &o.req)
	f := cmd.Flags()
	f.StringArrayVar(&o.scramFiles, "add-scram-file", nil,
		"read --add-scram values from this `file`, one per line (- for standard input)")
	f.BoolVar(&o.req.Portable, "portable", false,
		"use a layout that Kafka 3.7 to 4.4 can all read, for when you do not know which version will start")
	f.StringVar(&o.owner, "owner", "", "set the owner of the new files to `USER[:GROUP]` (requires root)")
	f.BoolVar(&o.dryRun, "dry-run", false, "show what would be written without writing anything")
	app.RegisterOutput(cmd)
}

// RegisterRequest adds the flags with which kafka-storage of the request's release says how to format.
func RegisterRequest(cmd *cobra.Command, req *format.Request) {
	f := cmd.Flags()
	f.StringVarP(&req.ClusterID, "cluster-id", "t", "",
		"cluster `ID`, the same on every node (generate one with 'kraftctl random-uuid')")
	_ = cmd.MarkFlagRequired("cluster-id") // the flag is there
	f.VarP(cli.Optional(&req.ReleaseVersion), "release-version", "r",
		"start the cluster with the metadata.version and feature levels of this Kafka `version`")
	if req.Release >= release.V3_5 {
		f.StringArrayVarP(&req.Scram, "add-scram", "S", nil,
			"add a SCRAM `user`, as 'SCRAM-SHA-256=[name=alice,password=...]' (repeatable; the password is visible in "+
				"the process list)")
	}
	if req.Release >= release.V3_8 {
		f.StringArrayVarP(&req.Features, "feature", "f", nil, "set a feature level, as `NAME=LEVEL` (repeatable)")
	}
	if req.Release >= release.V3_9 {
		f.BoolVarP(&req.Standalone, "standalone", "s", false, "make this controller the only voter of a new dynamic quorum")
		f.VarP(cli.Optional(&req.InitialControllers), "initial-controllers", "I",
			"initial `voters` of a new dynamic quorum, as ID@HOST:PORT:DIRECTORY-ID,...")
		f.BoolVarP(&req.NoInitialControllers, "no-initial-controllers", "N", false,
			"format this controller to join an existing dynamic quorum")
		cmd.MarkFlagsMutuallyExclusive("standalone", "initial-controllers", "no-initial-controllers")
	}
}

func (o *formatOptions) request(app *cli.App, cmd *cobra.Command) (format.Request, error) {
	req := o.req
	req.Now, req.Rand = app.Now(), app.Rand
	if err := checkClusterID(cmd, req.ClusterID); err != nil {
		return req, err
	}
	answer, err := which(app, &o.config)
	if err != nil {
		return req, err
	}
	if err := requireVersion(app, cmd, req, answer); err != nil {
		return req, err
	}
	req.Release = answer.Release
	if req.Node, err = o.config.Node(app, req.Release); err != nil {
		return req, err
	}
	err = o.readScramFiles(app, &req)
	return req, err
}

// isPortableToAnyVersion reports whether a request can be carried out without knowing the
// Kafka version. The version decides the file layout and the default metadata.version, so
// the request must determine both.
func isPortableToAnyVersion(req format.Request) bool {
	setsMetadataVersion := func(feature string) bool {
		name, _, _ := strings.Cut(feature, "=")
		return strings.TrimSpace(name) == release.MetadataVersionFeature
	}
	return req.Portable && (req.ReleaseVersion != nil || slices.ContainsFunc(req.Features, setsMetadataVersion))
}

// requireVersion returns an error if the Kafka version is only a guess, because a node does
// not start on files that were written for a newer version.
func requireVersion(app *cli.App, cmd *cobra.Command, req format.Request, answer whichkafka.Answer) error {
	switch {
	case answer.From == "" && isPortableToAnyVersion(req):
		fmt.Fprintf(app.Err, "kraftctl: note: no Kafka version was detected; checking the configuration against Kafka %s\n", answer.Release)
	case answer.Guess != "":
		return cli.UsageError(errors.New(answer.Guess),
			"set KAFKA_HOME, or pass the version that this node runs (see kafka-topics.sh --version): "+cli.Retyped(cmd, nil)+" --kafka-version VERSION")
	case answer.From != whichkafka.Flag && answer.From != whichkafka.Variable:
		fmt.Fprintf(app.Err, "kraftctl: note: detected Kafka %s (from %s)\n", answer.Release, answer.From)
	}
	return nil
}

// which returns the Kafka version of a node. As a last resort, it infers the version from
// the metadata.version on disk.
func which(app *cli.App, o *cli.ConfigOptions) (whichkafka.Answer, error) {
	fromDisk := func() whichkafka.Answer {
		file, overrides, err := o.Read(app)
		if err != nil {
			return whichkafka.Answer{} // reported when the command reads the configuration
		}
		node := file.Check(release.Newest(), overrides...).Node
		level, err := format.Level(node.Disk, node.MetadataLogDir)
		if err != nil || level <= 0 {
			return whichkafka.Answer{}
		}
		return versionForLevel(app, o, level, node.MetadataLogDir)
	}
	return app.Which(whichkafka.Question{Flag: o.KafkaVersion, Paths: []string{o.File}, Directory: fromDisk})
}

// versionForLevel returns the oldest Kafka version that accepts the configuration and supports
// a metadata.version in production. Every later version can read the files that it writes.
// If all versions reject the configuration, it returns the newest, so that the caller reports why.
func versionForLevel(app *cli.App, o *cli.ConfigOptions, level int16, dir string) whichkafka.Answer {
	file, overrides, err := o.Read(app)
	if err != nil {
		return whichkafka.Answer{}
	}

	var answer whichkafka.Answer
	for _, version := range release.All() {
		metadataVersion, isKnown := version.MetadataVersionAt(level)
		isSupported := isKnown && (metadataVersion.Stable(version) || version == release.Newest())
		if !isSupported {
			continue
		}
		answer = whichkafka.Answer{Release: version, From: "metadata.version in " + dir}
		if file.Check(version, overrides...).Refusal == nil {
			break
		}
	}
	return answer
}

// checkClusterID refuses what a shell variable without a value leaves of -t "$ID" and of -t $ID --dry-run. Kafka since 3.7
// formats with both.
func checkClusterID(cmd *cobra.Command, id string) error {
	if id == "" {
		return cli.UsageError(errors.New("--cluster-id is empty; nothing was formatted"), newClusterID)
	}
	name, _, _ := strings.Cut(strings.TrimPrefix(id, "--"), "=")
	long := strings.HasPrefix(id, "--") && cmd.Flags().Lookup(name) != nil
	short := len(id) == 2 && id[0] == '-' && cmd.Flags().ShorthandLookup(id[1:]) != nil
	if long || short {
		return cli.UsageError(fmt.Errorf(
			"--cluster-id requires a value, but is followed by the flag %s; nothing was formatted", id), newClusterID)
	}
	return nil
}

const newClusterID = "pass the cluster ID to --cluster-id; for a new cluster, generate one with 'kraftctl random-uuid'"

// readScramFiles adds the users of the files to those of --add-scram.
func (o *formatOptions) readScramFiles(app *cli.App, req *format.Request) error {
	req.ScramPlaces = map[int]string{}
	for _, name := range o.scramFiles {
		text, err := app.ReadFile(name)
		if err != nil {
			return cli.UsageError(fmt.Errorf("--add-scram-file: %w", err), "")
		}
		for i, line := range strings.Split(string(text), "\n") {
			if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
				req.ScramPlaces[len(req.Scram)] = cli.Located(name, i+1) + ": "
				req.Scram = append(req.Scram, line)
			}
		}
	}
	return nil
}

// NewFormat builds the command format.
func NewFormat(app *cli.App) *cobra.Command {
	o := &formatOptions{}
	cmd := &cobra.Command{
		Use:   "format -c FILE -t CLUSTER_ID",
		Short: "Format a new node's log directories (replaces 'kafka-storage format')",
		Long: `Format the log directories that are listed in a node's configuration file. Run this command once,
before you start Kafka on a new node. In scripts that run before every start, use 'kraftctl ensure'
instead.

All checks run before anything is written, and each directory is formatted atomically. A
directory that is already formatted is never changed. It causes exit code 3 unless you
pass --ignore-formatted.

Exit codes:
  0  the directories were formatted, or were skipped because of --ignore-formatted
  2  invalid arguments or configuration
  3  a directory is already formatted, belongs to another cluster or node, or is in use
  4  writing failed or was interrupted`,
		Example: `  id=$(kraftctl random-uuid)
  kraftctl format -c server.properties -t $id
  kraftctl format -c server.properties -t $id --kafka-version 3.9 --dry-run
  kraftctl format -c controller.properties -t $id --standalone
  kraftctl format -c server.properties -t $id --add-scram-file users.txt`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			req, err := o.request(app, cmd)
			if err != nil {
				return err
			}
			plan, err := format.NewPlan(req)
			if err != nil {
				return err
			}
			return o.carryOut(app, plan, func(report planJSON) any { return report })
		},
	}
	o.register(app, cmd)
	cmd.Flags().BoolVarP(&o.req.IgnoreFormatted, "ignore-formatted", "g", false,
		"skip directories that are already formatted")
	return cmd
}

// carryOut applies a plan, or prints it for --dry-run. extend returns the JSON report.
func (o *formatOptions) carryOut(app *cli.App, plan *format.Plan, extend func(planJSON) any) error {
	disk, err := o.disk(plan.Node)
	if err != nil {
		return err
	}
	warn(app, plan.Warnings)
	o.warnOwner(app, plan)
	if o.dryRun {
		report := planReport(plan, false)
		return app.Print(extend(report), cli.Text(planText(text.Escaped(report))))
	}
	ctx, stop := cli.Interruptible()
	defer stop()
	if err := plan.Apply(ctx, disk); err != nil {
		return err
	}
	return app.Print(extend(planReport(plan, len(plan.Directories) > 0)), cli.Lines(plan.Lines()))
}

func warn(app *cli.App, warnings []string) {
	for _, warning := range warnings {
		fmt.Fprintf(app.Err, "kraftctl: warning: %s\n", text.Escape(warning))
	}
}

type planJSON struct {
	Version         int                 `json:"version"`
	Changed         bool                `json:"changed"`
	KafkaVersion    string              `json:"kafkaVersion"`
	ClusterID       string              `json:"clusterId"`
	NodeID          int32               `json:"nodeId"`
	MetadataVersion string              `json:"metadataVersion"`
	Features        []format.NamedLevel `json:"features"`
	Users           []userJSON          `json:"scramUsers"`
	Records         []string            `json:"recordTypes"`
	Voters          []voterJSON         `json:"voters"`
	Directories     []format.Directory  `json:"directories"`
	Warnings        []string            `json:"warnings"`
}

type userJSON struct {
	Name       string `json:"name"`
	Mechanism  string `json:"scramMechanism"`
	Iterations int32  `json:"iterations"`
}

type voterJSON struct {
	ID          int32    `json:"nodeId"`
	Endpoints   []string `json:"endpoints"`
	DirectoryID string   `json:"directoryId"`
}

// planReport returns a plan in its JSON form; changed says whether it has been carried out.
func planReport(plan *format.Plan, changed bool) planJSON {
	report := planJSON{
		Version: 1, Changed: changed, KafkaVersion: plan.Release.String(), ClusterID: plan.ClusterID, NodeID: plan.Node.NodeID,
		MetadataVersion: plan.MetadataVersion.Name, Features: []format.NamedLevel{format.MetadataVersion(plan.MetadataVersion)},
		Users: []userJSON{}, Records: []string{}, Voters: []voterJSON{}, Directories: []format.Directory{},
		Warnings: append([]string{}, plan.Warnings...),
	}
	for _, name := range slices.Sorted(maps.Keys(plan.Levels)) {
		report.Features = append(report.Features, format.NamedLevel{Name: name, Level: plan.Levels[name]})
	}
	for _, record := range plan.Records {
		report.Records = append(report.Records, metadata.DumpName(record.APIKey()))
		if user, ok := record.(*metadata.UserScramCredentialRecord); ok {
			report.Users = append(report.Users, userJSON{user.Name, image.Mechanisms[user.Mechanism], user.Iterations})
		}
	}
	for _, voter := range plan.Voters {
		report.Voters = append(report.Voters, voterJSON{voter.ID, []string{voter.HostPort.String()}, voter.Directory.String()})
	}
	for _, work := range plan.Directories {
		dir := format.Directory{Path: work.Dir, Kind: plan.Kind(work.Dir), State: format.StateUnformatted, Reason: "the directory has no meta.properties"}
		if changed {
			dir.State, dir.Reason = format.StateFormatted, "the directory had no meta.properties and has been formatted"
		}
		for _, file := range work.Files {
			dir.Files = append(dir.Files, format.File{Path: fsx.Join(work.Dir, file.Path), Size: file.Size, Mode: fmt.Sprintf("%04o", file.Mode&^0o022)})
		}
		report.Directories = append(report.Directories, dir)
	}
	for _, dir := range plan.Formatted {
		report.Directories = append(report.Directories, format.Directory{Path: dir, State: format.StateFormatted, Reason: "the directory was already formatted"})
	}
	for _, skipped := range plan.Skipped {
		report.Directories = append(report.Directories, format.Directory{Path: skipped.Path, State: "unreadable", Reason: skipped.Err.Error()})
	}
	return report
}

func planText(report planJSON) string {
	w := &strings.Builder{}
	fmt.Fprintf(w, "Dry run: format plan for node %d in cluster %s (Kafka %s). No files were written.\n",
		report.NodeID, report.ClusterID, report.KafkaVersion)
	for _, feature := range report.Features {
		fmt.Fprintf(w, "  %s\n", &feature)
	}
	for _, user := range report.Users {
		fmt.Fprintf(w, "  SCRAM user %s: %s, %d iterations\n", user.Name, user.Mechanism, user.Iterations)
	}
	for _, voter := range report.Voters {
		fmt.Fprintf(w, "  voter %d at %s, directory ID %s\n", voter.ID, voter.Endpoints[0], voter.DirectoryID)
	}
	fmt.Fprintf(w, "  bootstrap records: %d FEATURE_LEVEL_RECORD", len(report.Records)-len(report.Users))
	if len(report.Users) > 0 {
		fmt.Fprintf(w, ", %d USER_SCRAM_CREDENTIAL_RECORD", len(report.Users))
	}
	fmt.Fprintln(w)
	for _, dir := range report.Directories {
		fmt.Fprintf(w, "%s: %s\n", dir.Path, dir.State)
		for _, file := range dir.Files {
			fmt.Fprintf(w, "  write %s (%d bytes, mode %s)\n", file.Path, file.Size, file.Mode)
		}
	}
	return w.String()
}

// parseOwner reads USER[:GROUP], each a name or a number; without a group it is the user's own.
func parseOwner(text string) (owned fsx.Owned, err error) {
	name, group, hasGroup := strings.Cut(text, ":")
	found, err := user.Lookup(name)
	if err != nil {
		found, err = user.LookupId(name)
	}
	if err != nil {
		found = &user.User{Uid: name, Gid: "-1"} // a number needs no account
	}
	if owned.UID, err = strconv.Atoi(found.Uid); err != nil || owned.UID < 0 {
		return owned, fmt.Errorf("invalid --owner: unknown user %q", name)
	}
	if !hasGroup {
		group = found.Gid
	} else if there, err := user.LookupGroup(group); err == nil {
		group = there.Gid
	}
	if owned.GID, err = strconv.Atoi(group); err != nil || hasGroup && owned.GID < 0 {
		return owned, fmt.Errorf("invalid --owner: unknown group %q", group)
	}
	return owned, nil
}

// disk returns the file system to format on: everything made there belongs to --owner.
func (o *formatOptions) disk(node *config.Node) (fsx.FS, error) {
	if o.owner == "" {
		return node.Disk, nil
	}
	owned, err := parseOwner(o.owner)
	if err != nil {
		return nil, cli.UsageError(err, "set --owner to the name or numeric ID of the user (and group) that runs Kafka")
	}
	owned.OS, _ = node.Disk.(fsx.OS)
	return owned, nil
}

// warnOwner warns when root makes files in the place of another user, whose node then cannot write them.
func (o *formatOptions) warnOwner(app *cli.App, plan *format.Plan) {
	if o.owner != "" || os.Geteuid() != 0 || plan.Node.Disk != (fsx.OS{}) {
		return
	}
	for _, work := range plan.Directories {
		place := work.Dir
		info, err := os.Stat(place)
		for errors.Is(err, os.ErrNotExist) && place != fsx.Parent(place) {
			place = fsx.Parent(place)
			info, err = os.Stat(place)
		}
		if err != nil {
			continue
		}
		if uid, ok := fsx.OwnerOf(info); ok && uid != 0 {
			name := strconv.Itoa(uid)
			if u, err := user.LookupId(name); err == nil {
				name = u.Username
			}
			warn(app, []string{fmt.Sprintf(
				"the new files in %[1]s will be owned by root, but %[2]s is owned by %[3]s. If Kafka runs as "+
					"%[3]s, it cannot write to them; add --owner %[3]s",
				work.Dir, place, name)})
			return
		}
	}
}
