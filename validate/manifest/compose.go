package manifest

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// project is a Compose file with its override.
type project struct {
	*tree
	result  *Result
	layers  []*node           // the services of each file
	dotenv  map[string]string // the variables of the .env file beside it
	configs *node             // the top-level configs
}

// composeName is a file that Compose reads when none is named, or merges into that.
var composeName = text.LazyRegexp(`^(?:docker-)?compose(\.override)?(?:\.[^.]*)?$`)

// compose reads all documents that are no Kubernetes resources.
func (t *tree) compose(results []Result) {
	first := map[string]*Result{} // of a directory, and of a directory with .override behind it
	for i := range results {
		dir, name := filepath.Split(results[i].File)
		if m := composeName().FindStringSubmatch(name); m != nil && results[i].parsed != nil && first[dir+m[1]] == nil {
			first[dir+m[1]] = &results[i]
		}
	}
	for i := range results {
		r := &results[i]
		dir, _ := filepath.Split(r.File)
		base, override := first[dir], first[dir+".override"]
		if r.parsed == nil || base != nil && override == r {
			continue
		}
		for _, doc := range r.parsed.docs {
			if doc.kind == yaml.SequenceNode {
				t.inspected(r, doc)
			} else if services := doc.get("services"); doc.get("apiVersion") == nil && services != nil {
				p := &project{tree: t, result: r, layers: []*node{services}, dotenv: map[string]string{}}
				p.configs = doc.get("configs")
				if base == r && override != nil && len(override.parsed.docs) > 0 {
					override.Merged = true
					p.layers = append(p.layers, override.parsed.docs[0].get("services"))
				}
				p.read()
			}
		}
	}
}

func (p *project) read() {
	p.readEnvironment()
	var services []service
	seen := map[string]bool{}
	for _, layer := range p.layers {
		for _, f := range layer.pairs() {
			if !seen[f.key.value] {
				seen[f.key.value] = true
				services = append(services, p.merged(f.key.value))
			}
		}
	}
	clients := clientsOf(services)
	wait(services)
	proxied := proxiedPorts(services)
	for _, s := range services {
		s.Network.Names = append(slices.Clone(s.names), s.title())
		s.Network.Proxied = proxied
		s.health.awaited = s.health.script != "" && s.isAwaited(services)
		s.find = func(voter config.Voter) string {
			written := func(line string) bool { return strings.Contains(line, voter.Host) }
			if !slices.ContainsFunc(p.lines[p.result.File], written) { // it stands for a variable
				return ""
			}
			return s.nowhere(services, voter)
		}
		p.script(&s.container)
		if strings.Contains(s.Image, "kafka") || isKRaft(s.env) {
			s.composeFile = p.filesOf(s)
		}
		s.connect(clients)
		s.Profile = p.inactive(s.profiles)
		for i := range min(max(s.replicas, 1), maxReplica) {
			c := s.container
			if c.env = slices.Clone(s.env); i > 0 {
				c.Name = fmt.Sprintf("%s[%d]", c.Name, i)
			}
			p.add(p.result, c)
		}
	}
}

type service struct {
	container
	profiles []string
	names    []string // what other services may call it, besides its own
	networks []string
	replicas int
	linked   bool // it has names of others that the others do not have
	needs    []need
	configs  []*node
	// envFiles and own, the variables under environment, are those of all files and of the services it extends; the last of them wins.
	envFiles []*node
	own      settings
}

func (p *project) merged(name string) service {
	s := service{container: container{Node: Node{Name: "service " + name}}}
	for _, services := range p.layers {
		p.service(services, name, &s, 0)
	}
	for _, f := range s.envFiles {
		p.envFile(f, &s)
	}
	for _, v := range s.own { // they win over those of env files
		s.env.set(v)
	}
	return s
}

// service adds what one file says of a service: first what it extends, then its own.
func (p *project) service(services *node, name string, s *service, depth int) {
	f := services.field(name)
	if f.key == nil || p.result.Err != nil {
		return
	}
	if depth > maxDepth {
		p.result.Err = errTooDeep
		return
	}
	if s.place.File == "" {
		s.place, s.imagePlace = f.key.Place, f.key.Place
	}
	from := f.value
	if e := from.get("extends"); e != nil {
		p.extended(services, e, s, depth)
	}
	if image := from.get("image"); image != nil {
		s.imagePlace = image.Place
		var missing string
		if s.Image, missing = interpolate(image.value, p.lookup); missing != "" {
			s.Image = image.value // its name may be shown all the same
		}
	}
	s.user = cmp.Or(from.text("user"), s.user)
	if host := from.text("hostname"); host != "" {
		s.hostname, _ = interpolate(host, p.lookup)
	}
	for key, words := range map[string]*[]string{"entrypoint": &s.entrypoint, "command": &s.command} {
		if command := from.get(key); command != nil {
			*words = from.texts(key)
			if command.kind == yaml.ScalarNode {
				*words = splitCommand(command.value)
			}
			for i, word := range *words {
				(*words)[i] = p.interpolateScript(word)
			}
		}
	}
	s.profiles = append(s.profiles, from.texts("profiles")...)
	s.deploy(from)
	p.network(from, s)
	for _, v := range from.list("volumes") {
		s.mount(p.volume(v))
	}
	s.configs = append(s.configs, from.list("configs")...)
	s.envFiles = append(s.envFiles, from.list("env_file")...)
	p.variables(from, &s.own)
}

// deploy reads how Docker runs the service: how often, with how much memory, when it counts as healthy, and after which others.
func (s *service) deploy(from *node) {
	s.replicas = from.number(from.number(s.replicas, "scale"), "deploy", "replicas")
	s.memory = cmp.Or(from.get("deploy", "resources", "limits", "memory"), from.get("mem_limit"), s.memory)
	if test := from.texts("healthcheck", "test"); test != nil {
		s.setHealthCheck(test, from.at("healthcheck", "test"))
	}
	if from.text("healthcheck", "disable") == "true" {
		s.setHealthCheck(nil, s.place)
	}
	for _, f := range from.pairs("depends_on") {
		s.needs = append(s.needs, need{f.key.value, f.value.text("condition") == "service_healthy", f.key.Place})
	}
	for _, name := range from.texts("depends_on") {
		s.needs = append(s.needs, need{service: name})
	}
}

func (p *project) extended(services, e *node, s *service, depth int) {
	if file := e.text("file"); file != "" {
		path, lines := p.beside(e.File, file)
		other, err := parse(path, []byte(strings.Join(lines, "\n")))
		if err != nil || len(other.docs) == 0 {
			s.missing = "the service extends a service in " + file + ", which cannot be read"
			return
		}
		services = other.docs[0].get("services")
	}
	p.service(services, cmp.Or(e.text("service"), e.value), s, depth+1)
}

// inactive returns the first profile of a service none of whose profiles is chosen; empty for a service that is started.
func (p *project) inactive(profiles []string) string {
	chosen, _ := p.lookup("COMPOSE_PROFILES")
	active := strings.Split(chosen, ",")
	isActive := func(profile string) bool { return slices.Contains(active, profile) || slices.Contains(active, "*") }
	if len(profiles) == 0 || slices.ContainsFunc(profiles, isActive) {
		return ""
	}
	return profiles[0]
}

var shellName = text.LazyRegexp(`^(/\S*/)?(ba|da)?sh$`)

// script sets c.lost if the container runs a script that is mounted from a file that does not exist.
func (p *project) script(c *container) {
	words := c.words()
	if len(words) > 1 && shellName().MatchString(words[0]) {
		words = words[1:]
	}
	i := slices.IndexFunc(c.mounts, func(m mount) bool { return len(words) == 1 && m.target == words[0] && strings.HasPrefix(m.source, ".") })
	if i < 0 || p.around.ReadFile == nil || !c.env.has("KAFKA_PROCESS_ROLES") { // a script for topics or users is no node's
		return
	}
	_, err := p.around.ReadFile(filepath.Join(filepath.Dir(p.result.File), c.mounts[i].source))
	if errors.Is(err, fs.ErrNotExist) {
		c.lost = &c.mounts[i]
	}
}

// splitCommand splits a command that is given as one string. Compose interprets quotes and
// backslashes, but does not run a shell.
func splitCommand(command string) []string {
	var (
		words   []string
		word    strings.Builder
		inWord  bool
		quote   rune
		escaped bool
	)
	for _, r := range command {
		switch {
		case escaped:
			word.WriteRune(r)
			escaped = false
		case r == '\\' && quote != '\'':
			escaped = true
		case quote != 0 && r == quote:
			quote = 0
		case quote == 0 && (r == '"' || r == '\''):
			quote = r
		case quote == 0 && unicode.IsSpace(r):
			if inWord {
				words = append(words, word.String())
			}
			word.Reset()
			inWord = false
			continue
		default:
			word.WriteRune(r)
		}
		inWord = true
	}
	if inWord {
		words = append(words, word.String())
	}
	return words
}

// volume reads SOURCE:TARGET:MODE, a TARGET alone, or the fields of the long form.
func (p *project) volume(v *node) mount {
	m := mount{place: v.Place, target: v.text("target")}
	if v.kind == yaml.MappingNode {
		if v.text("type") != "tmpfs" {
			m.source = v.text("source")
		}
	} else if text, _ := interpolate(v.value, p.lookup); strings.Contains(text, ":") {
		parts := strings.Split(text, ":")
		m.source, m.target = parts[0], parts[1]
		if m.source == "" {
			m.source = v.value // a variable that is set nowhere
		}
	} else {
		m.target = text // a nameless volume, which is gone with the container
	}
	m.volume = m.source != "" && !strings.ContainsAny(m.source[:1], "./~$")
	return m
}

// inspected reads what docker inspect prints of containers: their variables, command and mounts as they are.
func (t *tree) inspected(r *Result, doc *node) {
	for _, item := range doc.items {
		config := item.get("Config")
		if config.get("Env") == nil {
			continue
		}
		c := container{
			Node:  Node{Name: "container " + strings.TrimPrefix(item.text("Name"), "/"), Image: config.text("Image")},
			place: item.Place, imagePlace: config.at("Image"), running: true,
			hostname: config.text("Hostname"), entrypoint: config.texts("Entrypoint"), command: config.texts("Cmd"),
		}
		for _, v := range config.list("Env") {
			if name, value, _ := strings.Cut(v.value, "="); value != "" { // images declare variables without a value
				c.env.set(setting{name: name, value: value, place: v.Place})
			}
		}
		c.Network.Host = item.text("HostConfig", "NetworkMode") == "host"
		for _, f := range item.pairs("NetworkSettings", "Networks") {
			c.Network.Addresses = append(c.Network.Addresses, f.value.text("IPAddress"))
		}
		for _, m := range item.list("Mounts") {
			at := mount{target: m.text("Destination"), source: m.text("Source"), place: m.Place, volume: m.text("Type") == "volume"}
			if at.volume {
				at.source = m.text("Name")
			}
			if at.volume && len(at.source) == 64 && strings.Trim(at.source, "0123456789abcdef") == "" {
				at.source = "" // a nameless volume, which is gone with the container
			}
			c.mount(at)
		}
		t.add(r, c)
	}
}
