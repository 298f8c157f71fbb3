// This file translates paths between the containers of a pod, which may mount the same
// volume at different places and with different subpaths.

package kube

import (
	"path"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
)

// volumePath is a location that does not depend on where a container mounts its volumes.
type volumePath struct {
	volume string
	path   string // absolute, with "/" as the root of the volume
}

// locate returns where a path in a container is stored. ok is false if that is in the
// container's own file system, or if it cannot be determined.
func (m *Member) locate(c *container, name string) (location volumePath, ok bool) {
	var innermost volumeMount
	for _, mount := range c.VolumeMounts {
		if fsx.Within(name, mount.MountPath) && len(mount.MountPath) > len(innermost.MountPath) {
			innermost = mount
		}
	}
	if innermost.Name == "" {
		return volumePath{}, false
	}
	root, isKnown := m.rootOf(c, innermost)
	if !isKnown {
		return volumePath{}, false
	}

	relativePath := strings.TrimPrefix(path.Clean(name), path.Clean(innermost.MountPath))
	return volumePath{volume: innermost.Name, path: path.Join(root, relativePath)}, true
}

// accessMode is the kind of access to a volume that a task needs.
type accessMode int

const (
	readAccess accessMode = iota
	writeAccess
)

// pathIn returns the path under which container c sees a location. It is the inverse of
// locate. ok is false if no mount of c gives the requested access.
func (m *Member) pathIn(c *container, location volumePath, access accessMode) (name string, ok bool) {
	for _, mount := range c.VolumeMounts {
		permitsAccess := access == readAccess || !mount.ReadOnly
		if mount.Name != location.volume || !permitsAccess {
			continue
		}
		if root, isKnown := m.rootOf(c, mount); isKnown && fsx.Within(location.path, root) {
			return path.Join(mount.MountPath, strings.TrimPrefix(location.path, root)), true
		}
	}
	return "", false
}

// variableReference matches $(NAME), which Kubernetes expands in subPathExpr.
var variableReference = text.LazyRegexp(`\$\((\w+)\)`)

// rootOf returns the directory of the volume that appears at the mount path. isKnown is false
// if the mount's subPathExpr refers to a variable whose value is not known.
func (m *Member) rootOf(c *container, mount volumeMount) (root string, isKnown bool) {
	subPath := variableReference().ReplaceAllStringFunc(mount.SubPathExpr, func(reference string) string {
		return m.expandReference(c, reference)
	})
	if variableReference().MatchString(subPath) {
		return "", false
	}

	// Kubernetes allows only one of subPath and subPathExpr.
	return path.Join("/", mount.SubPath, subPath), true
}

// expandReference returns the value of a reference such as $(NAME) in container c. It returns
// the reference itself if the value is not known or contains further references.
func (m *Member) expandReference(c *container, reference string) string {
	for _, env := range c.Env {
		if reference != "$("+env.Name+")" {
			continue
		}
		value := env.Value
		if value == "" {
			value = m.pod.field(env.ValueFrom.FieldRef.FieldPath)
		}
		if value != "" && !strings.Contains(value, "$(") {
			return value
		}
	}
	return reference
}
