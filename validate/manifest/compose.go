package manifest

// This file merges the definitions of Compose services and converts them to containers.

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

// project is a Compose file together with its override file.
type project struct {
	*tree
	result  *Result
	layers  []*node           // the services section of each file, with the override last
	dotenv  map[string]string // the variables of the .env file in the same directory
	configs *node             // the top-level configs section
}

// service is a Compose service with all of its definitions merged.
type service struct {
	container
	profiles     []string
	names        []string // its host names other than the service name
	networks     []string
	replicas     int
	hasLinks     bool // links or extra_hosts may let it resolve additional names
	dependencies []dependency
	configs      []*node  // the entries of the service's configs section
	envFiles     []*node  // the env_file entries, in ascending precedence
	environment  settings // the variables of the environment sections
}

// title returns the name of the service in the Compose file.
func (s *service) title() string {
	return strings.TrimPrefix(s.Name, "service ")
}

// composeName matches the files that Compose reads by default. The group is not empty for
// an override file.
var composeName = text.LazyRegexp(`^(?:docker-)?compose(\.override)?(?:\.[^.]*)?$`)

// defaultComposeFiles returns the first default Compose file and the first override file
// of each directory.
func defaultComposeFiles(results []Result) (bases, overrides map[string]*Result) {
	bases = map[string]*Result{}
	overrides = map[string]*Result{}
	for i := range results {
		r := &results[i]
		dir, name := filepath.Split(r.File)
		match := composeName().FindStringSubmatch(name)
		if match == nil || r.parsed == nil {
			continue
		}

		byDir := bases
		if isOverride := match[1] != ""; isOverride {
			byDir = overrides
		}
		if byDir[dir] == nil {
			byDir[dir] = r
		}
	}
	return bases, overrides
}

// readComposeFiles reads the Compose projects and the output of docker inspect in results.
func (t *tree) readComposeFiles(results []Result) {
	bases, overrides := defaultComposeFiles(results)
	for i := range results {
		r := &results[i]
		dir, _ := filepath.Split(r.File)
		base := bases[dir]
		override := overrides[dir]
		isMergedIntoBase := r == override && base != nil
		if r.parsed == nil || isMergedIntoBase {
			continue
		}

		for _, doc := range r.parsed.docs {
			if doc.kind == yaml.SequenceNode {
				t.readDockerInspect(r, doc)
				continue
			}
			services := doc.get("services")
			if services == nil || doc.get("apiVersion") != nil {
				continue
			}

			p := &project{
				tree:    t,
				result:  r,
				layers:  []*node{services},
				dotenv:  map[string]string{},
				configs: doc.get("configs"),
			}
			if r == base && override != nil && len(override.parsed.docs) > 0 {
				override.Merged = true
				p.layers = append(p.layers, override.parsed.docs[0].get("services"))
			}
			p.read()
		}
	}
}

// read adds the Kafka nodes of the project to its result.
func (p *project) read() {
	p.loadDotenv()
	services := p.mergeServices()
	clients := clientsByHost(services)
	resolveStartOrder(services)
	proxied := proxiedPorts(services)

	for _, s := range services {
		s.Network.Names = s.hostNames()
		s.Network.Proxied = proxied
		s.Network.Clients = s.selectClients(clients)
		s.health.awaited = s.health.script != "" && s.isAwaited(services)
		s.whyUnresolvable = func(voter config.Voter) string {
			// A host that the file does not contain came from a variable or was made up.
			if !p.fileContains(voter.Host) {
				return ""
			}
			return s.whyHostNotFound(services, voter)
		}
		s.missingScript = p.findMissingScript(&s.container)
		if strings.Contains(s.Image, "kafka") || isKRaft(s.env) {
			s.composeFile = p.filesOf(s)
		}
		s.Profile = p.requiredProfile(s.profiles)

		p.addReplicas(s)
	}
}

// addReplicas adds a container for each replica of s, and at least one.
func (p *project) addReplicas(s service) {
	count := min(max(s.replicas, 1), maxReplicas)
	for i := range count {
		replica := s.container
		replica.env = slices.Clone(s.env)
		if i > 0 {
			replica.Name = fmt.Sprintf("%s[%d]", replica.Name, i)
		}
		p.add(p.result, replica)
	}
}

// fileContains reports whether the project's main file contains word.
func (p *project) fileContains(word string) bool {
	return slices.ContainsFunc(p.lines[p.result.File], func(line string) bool { return strings.Contains(line, word) })
}

// mergeServices returns the services of all layers in the order of their first definition.
func (p *project) mergeServices() []service {
	var services []service
	seen := map[string]bool{}
	for _, layer := range p.layers {
		for _, f := range layer.pairs() {
			name := f.key.value
			if !seen[name] {
				seen[name] = true
				services = append(services, p.mergeService(name))
			}
		}
	}
	return services
}

// mergeService merges all definitions of the named service.
func (p *project) mergeService(name string) service {
	var s service
	s.Name = "service " + name
	for _, layer := range p.layers {
		p.applyDefinition(layer, name, &s, 0)
	}

	// The environment section takes precedence over env files.
	for _, entry := range s.envFiles {
		p.readEnvFile(entry, &s)
	}
	for _, variable := range s.environment {
		s.env.set(variable)
	}
	return s
}

// applyDefinition merges the definition of name in a services section into s, after the
// definition that it extends. The depth counts the extends that led to this definition.
func (p *project) applyDefinition(services *node, name string, s *service, depth int) {
	entry := services.field(name)
	if entry.key == nil || p.result.Err != nil {
		return
	}
	if depth > maxDepth {
		p.result.Err = errTooDeep
		return
	}
	if s.place.File == "" {
		s.place = entry.key.Place
		s.imagePlace = entry.key.Place
	}

	definition := entry.value
	if extends := definition.get("extends"); extends != nil {
		p.applyExtends(services, extends, s, depth)
	}

	p.applyProcessOptions(definition, s)
	s.applyRuntimeOptions(definition)
	p.applyNetworkOptions(definition, s)
	for _, volume := range definition.list("volumes") {
		s.setMount(p.readVolume(volume))
	}
	s.profiles = append(s.profiles, definition.texts("profiles")...)
	s.configs = append(s.configs, definition.list("configs")...)
	s.envFiles = append(s.envFiles, definition.list("env_file")...)
	p.readEnvironment(definition, &s.environment)
}

// applyProcessOptions merges the image, user, host name and command of a definition into s.
func (p *project) applyProcessOptions(definition *node, s *service) {
	if image := definition.get("image"); image != nil {
		reference, unset := interpolate(image.value, p.lookup)
		if unset != "" {
			reference = image.value // the image's name is often recognizable anyway
		}
		s.Image = reference
		s.imagePlace = image.Place
	}
	if user := definition.text("user"); user != "" {
		s.user = user
	}
	if hostname := definition.text("hostname"); hostname != "" {
		s.hostname, _ = interpolate(hostname, p.lookup)
	}
	if entrypoint := definition.get("entrypoint"); entrypoint != nil {
		s.entrypoint = p.commandWords(entrypoint)
	}
	if command := definition.get("command"); command != nil {
		s.command = p.commandWords(command)
	}
}

// applyExtends merges the definition that an extends entry refers to into s.
func (p *project) applyExtends(services, extends *node, s *service, depth int) {
	if file := extends.text("file"); file != "" {
		path, lines := p.readReferencedFile(extends.File, file)
		other, err := parse(path, []byte(strings.Join(lines, "\n")))
		if err != nil || len(other.docs) == 0 {
			s.whyEnvIncomplete = "the service extends a service in " + file + ", which cannot be read"
			return
		}
		services = other.docs[0].get("services")
	}
	name := cmp.Or(extends.text("service"), extends.value)
	p.applyDefinition(services, name, s, depth+1)
}

// applyRuntimeOptions reads the replica count, memory limit, health check and dependencies.
func (s *service) applyRuntimeOptions(definition *node) {
	s.replicas = definition.number(s.replicas, "scale")
	s.replicas = definition.number(s.replicas, "deploy", "replicas")
	s.memory = cmp.Or(definition.get("deploy", "resources", "limits", "memory"), definition.get("mem_limit"), s.memory)

	if test := definition.texts("healthcheck", "test"); test != nil {
		s.setHealthCheck(test, definition.at("healthcheck", "test"))
	}
	if definition.text("healthcheck", "disable") == "true" {
		s.setHealthCheck(nil, s.place)
	}

	// depends_on is either a mapping with conditions or a list of names.
	for _, f := range definition.pairs("depends_on") {
		s.dependencies = append(s.dependencies, dependency{
			service:       f.key.value,
			mustBeHealthy: f.value.text("condition") == "service_healthy",
			Place:         f.key.Place,
		})
	}
	for _, name := range definition.texts("depends_on") {
		s.dependencies = append(s.dependencies, dependency{service: name})
	}
}

// requiredProfile returns the profile that must be activated to start a service with the
// given profiles, or "" if the service starts anyway.
func (p *project) requiredProfile(profiles []string) string {
	value, _ := p.lookup("COMPOSE_PROFILES")
	active := strings.Split(value, ",")
	isActive := func(profile string) bool { return slices.Contains(active, profile) || slices.Contains(active, "*") }
	if len(profiles) == 0 || slices.ContainsFunc(profiles, isActive) {
		return ""
	}
	return profiles[0]
}

// shellName matches sh, bash and dash, with or without a directory.
var shellName = text.LazyRegexp(`^(/\S*/)?(ba|da)?sh$`)

// findMissingScript returns the mount of the script that a KRaft node runs if the source
// file does not exist. Otherwise it returns nil.
func (p *project) findMissingScript(c *container) *mount {
	words := c.words()
	if len(words) > 1 && shellName().MatchString(words[0]) {
		words = words[1:]
	}

	// A container without roles runs its script for another purpose, such as creating topics.
	if len(words) != 1 || p.around.ReadFile == nil || !c.env.has("KAFKA_PROCESS_ROLES") {
		return nil
	}
	i := slices.IndexFunc(c.mounts, func(m mount) bool { return m.target == words[0] && m.isRelativeBind() })
	if i < 0 {
		return nil
	}

	_, err := p.around.ReadFile(filepath.Join(filepath.Dir(p.result.File), c.mounts[i].source))
	if errors.Is(err, fs.ErrNotExist) {
		return &c.mounts[i]
	}
	return nil
}

// commandWords returns the interpolated words of an entrypoint or command, which is either
// a list or a single string.
func (p *project) commandWords(command *node) []string {
	words := command.texts()
	if command.kind == yaml.ScalarNode {
		words = splitCommand(command.value)
	}
	for i, word := range words {
		words[i] = p.interpolateScript(word)
	}
	return words
}

// splitCommand splits a command that is given as one string. Compose interprets quotes and
// backslashes, but does not run a shell.
func splitCommand(command string) []string {
	var (
		words   []string
		word    strings.Builder
		inWord  bool
		quote   rune // the open quote, or 0 outside of quotes
		escaped bool
	)
	for _, r := range command {
		isQuote := r == '"' || r == '\''
		switch {
		case escaped:
			word.WriteRune(r)
			escaped = false
		case r == '\\' && quote != '\'':
			escaped = true
		case quote != 0 && r == quote:
			quote = 0
		case quote == 0 && isQuote:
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

// readVolume converts an entry of a service's volumes. The entry is SOURCE:TARGET[:MODE],
// a TARGET alone for an anonymous volume, or a mapping in the long syntax.
func (p *project) readVolume(entry *node) mount {
	m := mount{place: entry.Place}
	if entry.kind == yaml.MappingNode {
		m.target = entry.text("target")
		if entry.text("type") != "tmpfs" {
			m.source = entry.text("source")
		}
	} else {
		spec, _ := interpolate(entry.value, p.lookup)
		parts := strings.Split(spec, ":")
		if len(parts) == 1 {
			m.target = spec
		} else {
			// The source is empty if it consists of an unset variable.
			m.source = cmp.Or(parts[0], entry.value)
			m.target = parts[1]
		}
	}

	m.isVolume = isVolumeName(m.source)
	return m
}

// isVolumeName reports whether the source of a Docker mount is the name of a volume. That
// is the case unless it starts like a path or a variable.
func isVolumeName(source string) bool {
	return source != "" && !strings.ContainsAny(source[:1], "./~$")
}
