package deployfile

// This file reads what Compose mounts into a service: volumes, configs and secrets.

import (
	"cmp"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/text"
)

// readMounts sets the mounts of s. Of several entries for one target, the last one counts.
func (p *project) readMounts(definition *node, s *service) {
	for _, volume := range definition.list("volumes") {
		s.setMount(p.readVolume(volume))
	}
	for _, entry := range definition.list("tmpfs") {
		target, _, _ := strings.Cut(entry.value, ":")
		s.setMount(mount{target: target, place: entry.Place, isEmpty: true})
	}
	for _, entry := range definition.list("configs") {
		s.setMount(p.readFileMount(entry, "configs", "/"))
	}
	for _, entry := range definition.list("secrets") {
		m := p.readFileMount(entry, "secrets", "/run/secrets")
		m.isSecret = true
		s.setMount(m)
	}
}

// markEmptyVolumes marks the volumes in which nothing can put a server.properties: Docker creates
// them, and only images that run their own start script mount them.
func markEmptyVolumes(services []service) {
	mayWrite := func(s service) bool {
		return len(s.words()) > 0 || s.hasUnknownLayout || !isKnownImage(s.Image) || !s.mayBeNode()
	}
	mayBeFilled := map[string]bool{}
	for _, s := range services {
		for _, m := range s.mounts {
			volume, _, _ := strings.Cut(m.source, "/") // without a subpath
			mayBeFilled[volume] = mayBeFilled[volume] || m.source != "" && !m.isReadOnly && mayWrite(s)
		}
	}

	for _, s := range services {
		for i, m := range s.mounts {
			if m.isNew && !mayBeFilled[m.source] && !mayWrite(s) {
				s.mounts[i].isEmpty = true
			}
		}
	}
}

// readFileMount converts an entry of a service's configs or secrets. A relative target is in dir.
// The mount has neither a source nor content if the file comes from Docker or from a variable.
func (p *project) readFileMount(entry *node, section, dir string) mount {
	name := cmp.Or(entry.text("source"), entry.value) // the short form is only the name
	target := cmp.Or(entry.text("target"), name)
	if !path.IsAbs(target) {
		target = path.Join(dir, target)
	}

	definition := p.definition(section, name)
	m := mount{target: path.Clean(target), place: entry.Place, isFile: true, isReadOnly: true}
	m.content = definition.get("content")
	if file := definition.get("file"); file != nil && file.value != "" {
		m.source = file.scope.hostPath(asPath(file.value))
	}
	return m
}

// readVolume converts an entry of a service's volumes.
func (p *project) readVolume(entry *node) mount {
	var m mount
	if entry.kind == yaml.MappingNode {
		m = p.readLongVolume(entry)
	} else {
		m = p.readShortVolume(entry)
	}

	if m.target != "" {
		m.target = path.Clean(m.target)
	}
	m.place = entry.Place
	m.isVolume = isVolumeName(m.source)
	m.isNew = cmp.Or(entry.text("type"), "volume") == "volume" && p.createsVolume(m.source)

	// Docker requires a subpath to exist, so something else has prepared the volume.
	if subpath := entry.text("volume", "subpath"); subpath != "" && m.isVolume {
		m.source = path.Join(m.source, path.Join("/", subpath))
		m.location = m.location.below(subpath)
		m.isNew = false
	}
	return m
}

// readLongVolume reads the source, target and mode of a volume that is written as a mapping.
func (p *project) readLongVolume(entry *node) mount {
	source := entry.text("source")
	switch entry.text("type") {
	case "tmpfs":
		source = ""
	case "bind":
		source = asPath(source)
	}

	source = entry.scope.hostPath(source)
	return mount{
		source:     source,
		target:     entry.text("target"),
		location:   p.locate(source),
		isReadOnly: isTrue(entry.text("read_only")),
	}
}

// readShortVolume reads SOURCE:TARGET[:OPTIONS], or a TARGET alone for an anonymous volume.
func (p *project) readShortVolume(entry *node) mount {
	spec, unset := entry.interpolated()

	var m mount
	if first, rest, hasSource := cutVolumeField(spec); hasSource {
		target, options, _ := cutVolumeField(rest)
		// If the source is an unset variable, the entry as written stands in for the source,
		// because an empty source would mean an anonymous volume.
		m.source = cmp.Or(entry.scope.hostPath(first), entry.template)
		m.target = target
		m.isReadOnly = slices.Contains(strings.Split(options, ","), "ro")
	} else {
		m.target = spec
	}

	m.location = p.locate(m.source)
	if unset != "" {
		m.location = Location{Kind: UnknownLocation}
	}
	return m
}

// asPath returns a value that is always a path in a form that cannot be mistaken for a volume's name.
func asPath(source string) string {
	if isVolumeName(source) {
		return "./" + source
	}
	return source
}

// hostPath returns the source of a mount as the project's own file would write it. Only a relative
// path in a file from another directory changes.
func (s *scope) hostPath(source string) string {
	ownDir := filepath.Dir(s.project.file())
	if !strings.HasPrefix(source, ".") || s.dir == ownDir {
		return source
	}
	relative, err := filepath.Rel(ownDir, s.resolve(source))
	if err != nil {
		return filepath.ToSlash(s.resolve(source)) // the file was named by its absolute path
	}
	return asPath(filepath.ToSlash(relative))
}

// windowsDrive matches the start of a path such as d:/kafka. Compose reads a single letter
// before a colon as a drive on every operating system.
var windowsDrive = text.LazyRegexp(`^\pL:`)

// cutVolumeField cuts spec at the first colon that does not belong to a drive.
func cutVolumeField(spec string) (field, rest string, found bool) {
	drive := windowsDrive().FindString(spec)
	field, rest, found = strings.Cut(spec[len(drive):], ":")
	return drive + field, rest, found
}

// createsVolume reports whether Compose creates an ordinary volume for the source of a mount.
func (p *project) createsVolume(source string) bool {
	definition := p.definition("volumes", source)
	hasOtherDriver := cmp.Or(definition.text("driver"), "local") != "local"
	if isExternal(definition) || hasOtherDriver || definition.get("driver_opts") != nil {
		return false
	}
	return source == "" || isVolumeName(source)
}

// isExternal reports whether a top-level volume or network may exist outside of the project.
func isExternal(definition *node) bool {
	external := definition.get("external")
	return external != nil &&
		(external.kind == yaml.MappingNode || isTrue(external.value) || hasPlaceholder(external.value))
}

// isVolumeName reports whether the source of a Docker mount is the name of a volume. That
// is the case unless it starts like a path or a variable.
func isVolumeName(source string) bool {
	return source != "" && !strings.ContainsAny(source[:1], `./~$\`) && !windowsDrive().MatchString(source)
}
