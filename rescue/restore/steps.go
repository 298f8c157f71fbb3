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
	add(fmt.Sprintf("Make %s the metadata log directory of node %d: node.id=%d, and metadata.log.dir, or the first of log.dirs. Give it to the user Kafka runs as.",
		p.Directory, p.NodeID, p.NodeID))
	add("If the node has more log directories, format the missing ones:", "kraftctl ensure -c server.properties -t "+text.ShellQuote(p.ClusterID))
	switch {
	case p.Role == DynamicVoter && len(p.details.Voters) == 1, p.Role == StaticVoter && len(p.otherVoters()) == 0:
		add(fmt.Sprintf("Start node %d. It is the only voter, and leads.", p.NodeID))
	case p.votes():
		add(fmt.Sprintf("Restore the other voters from this same backup. Then start them: a majority of the %d voters elects a leader.",
			len(p.details.Voters)), p.siblings()...)
	case p.Role == FormerVoter && len(p.details.Voters) == 1:
		add("Make it a quorum of its own:", "kraftctl recover "+text.ShellQuote(p.Directory)+" --force-standalone")
	case p.Role == Observer && p.dynamic():
		add(fmt.Sprintf("Start node %d. It follows the leader. Only a controller becomes a voter:", p.NodeID),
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
			return stage.Work{}, nil, fmt.Errorf("no directory ID could be created: %w", err)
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
	verb := "restore into"
	if p.Restored {
		verb = "restored into"
	}
	d := p.details
	fmt.Fprintf(out, "%s %s\n\nbackup\t%s\n", verb, p.Directory, p.Backup.File)
	fmt.Fprintf(out, "\ttaken %s of node %d, digest %s\n", p.Backup.Created, d.NodeID, p.Backup.Digest)
	fmt.Fprintf(out, "\tends before offset %d, epoch %d, metadata.version %s, kraft.version %d\n", d.EndOffset, d.LastEpoch, cmp.Or(d.MetadataVersion, "unknown"), d.KRaftVersion)
	node := fmt.Sprintf("%d, as in the backup", p.NodeID)
	if !p.sameNode() {
		node = fmt.Sprintf("%d instead of %d", p.NodeID, p.props.NodeID)
	}
	state := quorumStateTexts[p.QuorumState]
	if p.QuorumState == stateKept && p.votes() {
		state += ": the node's own vote still counts"
	}
	fmt.Fprintf(out, "\tholds %s\ncluster ID\t%s\nnode ID\t%s\n", d.Objects, p.ClusterID, node)
	fmt.Fprintf(out, "directory ID\t%s\nin the quorum\t%s%s\nquorum-state\t%s\n", p.directoryText(), p.Role, p.votersText(), state)
	if p.advances() {
		fmt.Fprintf(out, "advance\t%s\n", p.Advance)
	}
	fmt.Fprint(out, "\nfiles\n")
	for _, file := range p.Files {
		fmt.Fprintf(out, "  %s\t%s", file.Path, originTexts[file.Origin])
		if file.Path != metaprops.Name {
			fmt.Fprintf(out, "\t%d bytes", file.Size)
		}
		fmt.Fprintln(out)
	}
	if len(p.Warnings) > 0 {
		fmt.Fprintln(out, "\nwarnings")
	}
	for _, text := range p.Warnings {
		fmt.Fprintf(out, "  - %s\n", text)
	}
	fmt.Fprintln(out, "\nnext")
	for i, step := range p.Steps {
		fmt.Fprintf(out, "  %d. %s\n", i+1, step.Text)
		for _, command := range step.Commands {
			fmt.Fprintf(out, "       %s\n", command)
		}
	}
	_ = out.Flush() // a strings.Builder takes everything
	return b.String()
}

var originTexts = map[string]string{fromBackup: "from the backup", writtenNew: "written new"}

var quorumStateTexts = map[string]string{
	stateKept: "as in the backup",
	stateNext: "the epoch after that of the backup, without leader and vote, which belong to another node",
	stateNew:  "the new epoch of the restored log, without a leader or a vote",
	stateNone: "none in the backup; Kafka takes the epoch from the log",
}

func (p *Plan) directoryText() string {
	switch {
	case p.DirectoryChoice == choiceKept:
		return p.DirectoryID + ", as in the backup"
	case p.DirectoryChoice == choiceNone:
		return "none; Kafka 3.7 and later create one when they start"
	case p.DirectoryID == "":
		return "a new one, created during the restore"
	case p.details.DirectoryID == "":
		return p.DirectoryID
	}
	return fmt.Sprintf("%s instead of %s", p.DirectoryID, p.details.DirectoryID)
}

func (p *Plan) votersText() string {
	if len(p.details.Voters) == 0 {
		return ""
	}
	ids := make([]string, len(p.details.Voters))
	for i, v := range p.details.Voters {
		ids[i] = fmt.Sprint(v.ID)
		if v.DirectoryID != "" {
			ids[i] += " (" + v.DirectoryID + ")"
		}
	}
	return "; voters: " + strings.Join(ids, ", ")
}

func (p *Plan) warnf(format string, args ...any) {
	p.Warnings = append(p.Warnings, fmt.Sprintf(format, args...))
}

func (p *Plan) warn() {
	if found := p.Newer(); found != nil {
		p.warnf("%v: %s", found, found.Hint)
	}
	for i := range p.Brokers {
		p.Warnings = append(p.Warnings, p.Brokers[i].Warnings()...)
	}
	d := p.details
	if len(p.Brokers) == 0 && (p.votes() || p.Role == Unknown) {
		p.warnf("EVERY BROKER HAS A COPY OF THE METADATA, PROBABLY A NEWER ONE than this backup, which ends at %s. Everything newer is lost once this node leads: "+
			"brokers set newer topics aside, and may truncate replicas. Compare before you start any node: kraftctl restore %s %s --dry-run --broker-dir LOG-DIR-OF-A-BROKER",
			cmp.Or(d.LastTime, "unknown"), text.ShellQuote(p.opts.File), text.ShellQuote(p.Directory))
	}
	p.warnOfQuorum()
	if p.advances() {
		p.warnf("take a new backup as soon as the cluster is running. Restoring this backup again after clients have written would reuse producer IDs and leader epochs")
	}
	p.Warnings = append(p.Warnings, p.Advance.Warnings()...)
	if d.DirectoryID != "" && p.DirectoryChoice == choiceNone {
		p.warnf("the directory ID %s is left out, because Kafka %s writes none. A later release creates a new one", d.DirectoryID, p.opts.Release)
	}
	if d.Objects.Brokers > 0 {
		p.warnf("a backup has no topic data. If the node is also a broker and had replicas in this directory, they start empty. " +
			"Where it was the only in-sync replica, it then leads with an empty log, and its followers delete their records")
	}
	if c := d.Cut; c != nil {
		p.warnf("the log in the backup ends at offset %d; %d bytes after that were left out (%s): %s", d.EndOffset, c.Bytes, c.Reason, c.Message)
	}
	for _, text := range d.Warnings {
		p.warnf("the backup says: %s", text)
	}
}

// warnOfQuorum is about Raft: a voter must not forget what it acknowledged and whom it voted for, and nobody may vote twice.
func (p *Plan) warnOfQuorum() {
	others := p.otherVoters()
	if p.votes() && len(others) > 0 {
		instead := "format an empty directory for this node and start it while the other voters have a leader"
		if p.dynamic() {
			instead = "format this node with --no-initial-controllers, start it, and run kraftctl quorum join on it"
		}
		p.warnf("DO NOT START NODE %d IF ANOTHER VOTER (%s) HAS NEWER METADATA. The restored log wins the election, "+
			"and the other voters then delete every metadata record from offset %d on. If a majority of the voters survives, do not restore: %s",
			p.NodeID, text.Nodes("node", others), p.details.EndOffset, instead)
	}
	if v, _ := p.voter(); p.Role == FormerVoter && len(p.details.Voters) == 1 {
		p.warnf("the only voter is node %d with the directory ID %s. With another ID it waits forever for a leader: "+
			"keep the directory ID, or make it the voter with kraftctl recover --force-standalone", p.NodeID, v.DirectoryID)
	} else if p.Role == FormerVoter {
		p.warnf("the quorum knows voter %d by the directory ID %s. With another ID this node is an observer, and the old voter still counts: "+
			"once the others have a leader, run kraftctl quorum join on this node", p.NodeID, v.DirectoryID)
	}
	p.warnf("never run two nodes with ID %d in cluster %s: they corrupt each other's state. "+
		"To run a copy beside the original cluster, such as for staging, use --cluster-id ID", p.NodeID, p.ClusterID)
	if !p.dynamic() && p.Role == Observer {
		p.warnf("node %d does not vote: controller.quorum.voters has %s. A controller votes once it is in that list on every node. "+
			"Do not start a new quorum from this directory, because its producer IDs and epochs are not advanced; use kraftctl recover --as-node %[1]d for that",
			p.NodeID, text.Nodes("node", others))
	}
	if p.Role == Unknown {
		p.warnf("the backup does not name the voters of the quorum. Do not start this node if another voter has newer metadata, because the restored log would replace it")
	}
}
