package scaffold

import (
	"embed"
	"fmt"
	"path"
	"strings"
	"sync"
	"text/template"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

//go:embed *.tmpl
var templateFiles embed.FS

// templates parses the templates on first use, so that other commands do not pay for it.
var templates = sync.OnceValue(func() *template.Template {
	functions := template.FuncMap{"quote": text.ShellQuote, "join": strings.Join, "escape": escapeValue}
	return template.Must(template.New("").Funcs(functions).ParseFS(templateFiles, "*.tmpl"))
})

// escapeValue escapes a value for server.properties, which Kafka reads as ISO 8859-1.
func escapeValue(value string) string {
	return java.EscapeValue(value, java.ToStream)
}

// IdentityName is the name of the file that [Identity] returns.
const IdentityName = "cluster.env"

// Identity returns the file that keeps the generated IDs for scripts, as NAME=VALUE lines: the cluster
// ID, and the initial voters of a dynamic quorum. files is the result of [Plan].
func Identity(r Request, files []File) File {
	return File{Name: IdentityName, Text: render("cluster.env.tmpl", r, files)}
}

// Next returns instructions, with shell commands, for turning the files that [Plan]
// generated into a running cluster. The files are assumed to be in r.Dir.
func Next(r Request, files []File) string {
	if r.Local {
		return render("local.tmpl", r, files)
	}
	return render("next.tmpl", r, files)
}

// render executes a template about the whole cluster.
func render(name string, r Request, files []File) string {
	data := clusterData{templateData: templateData{Request: r}}
	for _, file := range files {
		data.nodes = append(data.nodes, file.Node)
		data.Names += " " + file.Node.Name
		if file.Node.Controller && data.Controller == "" {
			data.Controller = path.Join(r.Dir, file.Name)
		}
		if !file.Node.Controller && data.Broker == "" {
			data.Broker = path.Join(r.Dir, file.Name)
		}
	}

	var result strings.Builder
	// Writing to a strings.Builder cannot fail, and the embedded templates are tested.
	_ = templates().ExecuteTemplate(&result, name, data)
	return result.String()
}

// clusterData is the input of the templates about the whole cluster.
type clusterData struct {
	templateData
	Controller string // the path of the first controller's file
	Broker     string // the path of the first dedicated broker's file, if there is one
	Names      string // the names of all nodes, each preceded by a space
}

// templateData is the input of server.properties.tmpl. The templates call its methods.
type templateData struct {
	Request
	Node         // the node whose file is generated
	nodes []Node // all nodes, controllers first
}

// Voters returns the controllers.
func (d templateData) Voters() []Node {
	return d.nodes[:d.Controllers]
}

// InitialControllers returns the value of --initial-controllers for a dynamic quorum.
func (d templateData) InitialControllers() string {
	var voters []string
	for i, n := range d.Voters() {
		voters = append(voters, fmt.Sprintf("%d@%s:%d:%s", n.ID, n.Host, n.ControllerPort, d.DirectoryIDs[i]))
	}
	return strings.Join(voters, ",")
}

// Bind returns the host to which the listeners bind, or "" for all interfaces.
func (d templateData) Bind() string {
	if d.Local {
		return d.Host
	}
	return ""
}

// SuperUsers returns the value of super.users, which lists the principals of all nodes.
func (d templateData) SuperUsers() string {
	principals := sliceutil.Map(d.nodes, func(n Node) string { return "User:" + n.Host })
	return strings.Join(principals, ";")
}

// Scram returns Kafka's name for the clients' SASL mechanism, or "" if there is none.
func (d templateData) Scram() string {
	if d.SASL == NoSASL {
		return ""
	}
	return strings.ToUpper(d.SASL)
}

// Replicas returns the replication factor, which cannot exceed the number of brokers.
func (d templateData) Replicas() int {
	const preferredReplicas = 3
	return min(preferredReplicas, d.Brokers)
}

// MinISR returns the minimum number of in-sync replicas. If possible, it is one less than
// the replication factor, so that a broker can be restarted.
func (d templateData) MinISR() int {
	return max(1, d.Replicas()-1)
}

// ControllersAdvertise reports whether controllers register with their advertised listeners.
// Up to Kafka 3.8, a controller listener must not be advertised.
func (d templateData) ControllersAdvertise() bool {
	return d.Release >= release.V3_9
}

// BrokersHaveDefaults reports whether brokers need default.replication.factor. After Kafka
// 4.2 they use the controller's value, and a broker that has the key logs a warning at every start.
func (d templateData) BrokersHaveDefaults() bool {
	return d.Release <= release.V4_2
}

// RaisesMetadataRetention reports whether to raise metadata.max.retention.bytes. With the default
// of 100 MiB, a large cluster keeps only hours of snapshots. Kafka 3.3 has no limit by default,
// and a local test cluster needs no history.
func (d templateData) RaisesMetadataRetention() bool {
	return d.Release >= release.V3_4 && !d.Local
}

// ShareGroups reports whether the release has an internal topic for share groups.
func (d templateData) ShareGroups() bool {
	return d.Release >= release.V4_0
}
