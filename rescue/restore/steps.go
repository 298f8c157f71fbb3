package restore

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Step is one thing to do after the restore.
type Step struct {
	Text     string   `json:"text"`     // says what to do
	Commands []string `json:"commands"` // command lines for it; DIR, HOST:PORT and server.properties stand for what only the person knows
}

func (p *Plan) next() {
	add := func(text string, commands ...string) {
		p.Steps = append(p.Steps, Step{Text: text, Commands: append([]string{}, commands...)})
	}
	add(fmt.Sprintf("Configure node %[2]d to use the restored directory %[1]q: set node.id=%[3]d, and set "+
		"metadata.log.dir (or the first entry of log.dirs) to that directory. "+
		"Make sure that the user who runs Kafka owns the directory.",
		p.Directory, p.NodeID, p.NodeID))
	add("If the node has other log directories, format those that are not formatted yet:",
		"kraftctl ensure -c server.properties -t "+text.ShellQuote(p.ClusterID))
	switch {
	case p.Role == DynamicVoter && len(p.details.Voters) == 1, p.Role == StaticVoter && len(p.otherVoters()) == 0:
		add(fmt.Sprintf("Start node %d. It is the only voter and will become the leader.", p.NodeID))
	case p.votes():
		add(fmt.Sprintf("Restore the other voters from this same backup, then start all voters. "+
			"A leader is elected once a majority of the %d voters is running.",
			len(p.details.Voters)), p.siblings()...)
	case p.Role == FormerVoter && len(p.details.Voters) == 1:
		add("Make this node the only voter of the quorum:",
			"kraftctl recover "+text.ShellQuote(p.Directory)+" --force-standalone")
	case p.Role == Observer && p.dynamic():
		add(fmt.Sprintf("Start node %d. It will join as an observer. If it is a controller, add it as a voter:", p.NodeID),
			"kraftctl quorum join -c server.properties")
	default:
		add(fmt.Sprintf("Start node %d.", p.NodeID))
	}
}

func (p *Plan) siblings() []string {
	var commands []string
	for _, v := range p.details.Voters {
		if v.ID == p.NodeID {
			continue
		}
		command := fmt.Sprintf("kraftctl restore %s DIR", text.ShellQuote(p.opts.File))
		if v.ID != p.props.NodeID {
			command += fmt.Sprintf(" --as-node %d", v.ID)
			if p.dynamic() {
				command += " --directory-id " + v.DirectoryID
			}
		}
		commands = append(commands, command)
	}
	return commands
}

// Work returns what is to be made, and the plan as it is then. A new directory ID is drawn; the error is of the randomness.
func (p *Plan) Work() (stage.Work, *Plan, error) {
	done := *p
	done.Restored, done.Files = true, slices.Clone(p.Files)
	props := metaprops.Properties{Version: 1, ClusterID: p.ClusterID, NodeID: p.NodeID}
	if p.DirectoryChoice != choiceNone {
		id, err := clusterid.Parse(p.DirectoryID)
		if p.DirectoryChoice == choiceNew {
			id, err = clusterid.NewDirectory(p.opts.Rand)
		}
		if err != nil {
			return stage.Work{}, nil, fmt.Errorf("cannot generate a directory ID: %w", err)
		}
		done.DirectoryID, props.DirectoryID = id.String(), &id
	}
	meta := stage.Bytes(metaprops.Name, 0o666, props.Marshal(p.opts.Release, p.opts.Now))
	done.Files[len(done.Files)-1].Size = meta.Size
	return stage.Work{
		Dir: p.Directory, Alone: true, Files: append(slices.Clone(p.staged), meta),
		Reports: stage.Reports(cmp.Or(p.opts.Report, filepath.Clean(p.Directory)), done.Text(), &done),
	}, &done, nil
}

// Text returns the plan, or the report once it was carried out, for people.
func (p *Plan) Text() string {
	p = text.Escaped(p)
	p.details = p.Backup.Details // the copy that is escaped
	var b strings.Builder
	out := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	verb := "Would restore into"
	if p.Restored {
		verb = "Restored into"
	}
	d := p.details

	// The first warning decides whether the rest applies, so it precedes everything else.
	warnings := p.Warnings
	if p.Role != Observer {
		fmt.Fprintf(out, "%s\n\n", warnings[0])
		warnings = warnings[1:]
	}
	fmt.Fprintf(out, "%s %s\n\nbackup\t%s\n", verb, p.Directory, p.Backup.File)
	fmt.Fprintf(out, "\tcreated %s from node %d, digest %s\n", p.Backup.Created, d.NodeID, p.Backup.Digest)
	fmt.Fprintf(out, "\tlog end offset %d, leader epoch %d, metadata.version %s, kraft.version %d\n",
		d.EndOffset, d.LastEpoch, cmp.Or(d.MetadataVersion, "unknown"), d.KRaftVersion)
	node := fmt.Sprintf("%d, as in the backup", p.NodeID)
	if !p.sameNode() {
		node = fmt.Sprintf("%d (the backup is from node %d)", p.NodeID, p.props.NodeID)
	}
	state := quorumStateTexts[p.QuorumState]
	if p.QuorumState == stateKept && p.votes() {
		state += "; the node's vote is preserved"
	}
	fmt.Fprintf(out, "\tcontains %s\ncluster ID\t%s\nnode ID\t%s\n", d.Objects, p.ClusterID, node)
	fmt.Fprintf(out, "directory ID\t%s\nquorum role\t%s%s\nquorum-state\t%s\n",
		p.directoryText(), roleTexts[p.Role], p.votersText(), state)
	if p.advances() {
		fmt.Fprintf(out, "counters\t%s\n", p.Advance)
	}
	fmt.Fprint(out, "\nfiles in the restored directory\n")
	for _, file := range p.Files {
		fmt.Fprintf(out, "  %s\t%s", file.Path, originTexts[file.Origin])
		if file.Path != metaprops.Name {
			fmt.Fprintf(out, "\t%d bytes", file.Size)
		}
		fmt.Fprintln(out)
	}
	if len(warnings) > 0 {
		fmt.Fprintln(out, "\nwarnings")
	}
	for _, text := range warnings {
		fmt.Fprintf(out, "  - %s\n", text)
	}
	fmt.Fprintln(out, "\nnext steps")
	for i, step := range p.Steps {
		fmt.Fprintf(out, "  %d. %s\n", i+1, step.Text)
		for _, command := range step.Commands {
			fmt.Fprintf(out, "       %s\n", command)
		}
	}
	_ = out.Flush() // a strings.Builder takes everything
	return b.String()
}

var originTexts = map[string]string{fromBackup: "from the backup", writtenNew: "generated"}

var roleTexts = map[Role]string{
	StaticVoter:  "voter in a static quorum",
	DynamicVoter: "voter in a dynamic quorum",
	FormerVoter:  "observer, because its directory ID is not the one in the voter set",
	Observer:     "observer",
	Unknown:      "unknown, because the backup does not list the voters",
}

var quorumStateTexts = map[string]string{
	stateKept: "as in the backup",
	stateNext: "rewritten with the backup's epoch plus one and no leader or vote, because the node's identity changes",
	stateNew:  "rewritten to start a new epoch, with no leader and no vote",
	stateNone: "not in the backup; Kafka uses the last epoch in the log",
}

func (p *Plan) directoryText() string {
	switch {
	case p.DirectoryChoice == choiceKept:
		return p.DirectoryID + ", as in the backup"
	case p.DirectoryChoice == choiceNone:
		return "none; Kafka 3.7 and later generate one on startup"
	case p.DirectoryID == "":
		return "will be generated during the restore"
	case p.details.DirectoryID == "":
		return p.DirectoryID
	}
	return fmt.Sprintf("%s (the backup has %s)", p.DirectoryID, p.details.DirectoryID)
}

func (p *Plan) votersText() string {
	if len(p.details.Voters) == 0 {
		return ""
	}
	ids := make([]string, len(p.details.Voters))
	for i, v := range p.details.Voters {
		ids[i] = fmt.Sprintf("node %d", v.ID)
		if v.DirectoryID != "" {
			ids[i] += " (directory ID " + v.DirectoryID + ")"
		}
	}
	return "; voters: " + strings.Join(ids, ", ")
}

func (p *Plan) warnf(format string, args ...any) {
	p.Warnings = append(p.Warnings, fmt.Sprintf(format, args...))
}

func (p *Plan) warn() {
	if warning := p.topicDataWarning(); warning != "" {
		p.Warnings = append(p.Warnings, warning)
	}
	d := p.details
	p.warnOfQuorum()
	if p.advances() {
		p.warnf("Take a new backup as soon as the cluster is running. " +
			"If you restore the same backup again after clients have produced records, producer IDs and leader " +
			"epochs will be reused.")
	}
	p.Warnings = append(p.Warnings, p.Advance.Warnings()...)
	if d.DirectoryID != "" && p.DirectoryChoice == choiceNone {
		p.warnf("Directory ID %s is omitted because Kafka %s does not support directory IDs. "+
			"A later Kafka version will generate a new ID.", d.DirectoryID, p.opts.Release)
	}
	if d.Objects.Brokers > 0 {
		p.warnf("A backup does not contain topic data. If the restored node is also a broker, its replicas in this " +
			"directory start empty. Where that broker was a partition's only in-sync replica, it becomes the " +
			"leader with an empty log, and the followers delete their records.")
	}
	if c := d.Cut; c != nil {
		p.warnf("The log in the backup has end offset %d. The last %d bytes of the original log were omitted (%s): %s",
			d.EndOffset, c.Bytes, c.Reason, c.Message)
	}
	for _, text := range d.Warnings {
		p.warnf("Warning from when the backup was created: %s", text)
	}
}

// warnOfQuorum is about Raft: a voter must not forget what it acknowledged and whom it voted for, and nobody may vote twice.
func (p *Plan) warnOfQuorum() {
	others := p.otherVoters()
	if p.votes() && len(others) > 0 {
		instead := "format an empty log directory for this node and start it while the other voters have a leader"
		if p.dynamic() {
			instead = "format this node with --no-initial-controllers, start it, and run 'kraftctl quorum join' on it"
		}
		p.warnf("DO NOT START NODE %d IF ANOTHER VOTER (%s) HAS NEWER METADATA. "+
			"The restored node would win the election, and the other voters would delete every metadata record "+
			"from offset %d onward. If a majority of the voters survives, do not restore. Instead, %s.",
			p.NodeID, text.Nodes("node", others), p.details.EndOffset, instead)
	}
	if v, _ := p.voter(); p.Role == FormerVoter && len(p.details.Voters) == 1 {
		p.warnf("The only voter is node %d with directory ID %s. The restored node has a different directory ID, so "+
			"it will wait forever for a leader. Keep the directory ID, or make the node a voter with 'kraftctl "+
			"recover --force-standalone'.",
			p.NodeID, v.DirectoryID)
	} else if p.Role == FormerVoter {
		p.warnf("Voter %d is registered with directory ID %s. The restored node has a different directory ID, so it "+
			"starts as an observer, and the old entry still counts as a voter. "+
			"After the other voters elect a leader, run 'kraftctl quorum join' on the restored node.",
			p.NodeID, v.DirectoryID)
	}
	p.warnf("Never run two nodes with ID %d in cluster %s, because they would corrupt each other's state. "+
		"To run a clone alongside the original cluster (for example, for staging), restore with a new cluster ID "+
		"(--cluster-id).",
		p.NodeID, p.ClusterID)
	if !p.dynamic() && p.Role == Observer {
		p.warnf("Node %d is not a voter: controller.quorum.voters lists %s. "+
			"To make a controller a voter, add it to that list on every node. "+
			"Do not start a new quorum from the restored directory, because that quorum would reuse producer IDs "+
			"and leader epochs. To start a new quorum, use 'kraftctl recover --as-node %[1]d'.",
			p.NodeID, text.Nodes("node", others))
	}
	if p.Role == Unknown {
		p.warnf("The backup does not list the quorum voters. Do not start the restored node if another voter has " +
			"newer metadata, because the restored log would overwrite that metadata.")
	}
}
