package checks

// This file determines which volume holds each data directory of a node.

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/validate/deployfile/container"
	"github.com/kraftctl/kraftctl/validate/deployfile/deployed"
	"github.com/kraftctl/kraftctl/validate/deployfile/images"
)

// storesDataOn reports whether a data directory of the node is on m.
func storesDataOn(storage map[string]deployed.Volume, m container.Mount) bool {
	for _, volume := range storage {
		if volume.Place == m.Place && volume.Source != "" {
			return true
		}
	}
	return false
}

// volumeOf returns where a directory of the container is stored.
func (l subject) volumeOf(dir string) deployed.Volume {
	m := l.MountOf(dir)
	if anonymousVolumeBetween(l.Family, cmp.Or(m.Target, "/"), dir) != "" {
		return deployed.Volume{Place: m.Place, IsAnonymous: l.Pod == nil && l.HasKnownImage}
	}

	subdirectory := strings.TrimPrefix(path.Clean(dir), m.Target)
	if m.Source == "" {
		return deployed.Volume{Location: m.Location.Below(subdirectory), Place: m.Place, IsAnonymous: m.IsNew}
	}

	volume := deployed.Volume{
		Source: m.Source + subdirectory,
		Root:   m.IsDisk && subdirectory == "",
		Size:   m.Size,
		Place:  m.Place,

		Location: m.Location.Below(subdirectory),
	}
	if volume.Root {
		volume.LostAndFound = m.Claim.LostAndFound
		if l.mayCleanUp(m) {
			volume.LostAndFound = min(volume.LostAndFound, deployed.Likely)
		}
	}
	return volume
}

// imageDirInside returns the image's data directory if it appears inside dir, or else "". A bind
// mount or a claim hides the image's directories, but the runtime creates each VOLUME on top of it.
func (l subject) imageDirInside(dir string) (inner string, isCertain bool) {
	inner = l.Family.DataDir
	if !l.HasKnownImage || l.HasUnknownLayout || inner == "" || path.Dir(inner) != path.Clean(dir) {
		return "", false
	}
	if slices.Contains(l.Family.Volumes, inner) {
		return inner, l.Pod == nil
	}
	if m := l.MountOf(dir); m.Target == "" || m.IsNew {
		return inner, false
	}
	return "", false
}

// logDirAt returns dir, or a subdirectory on the same volume if dir may contain other directories.
func logDirAt(c *container.Container, family *images.Family, dir string) string {
	dataDir := family.DataDir
	hasImageVolume := slices.ContainsFunc(family.Volumes, func(inner string) bool {
		return inner != dir && fsx.Within(inner, dir)
	})
	switch {
	case !hasImageVolume && dataDir != "" && dataDir != dir && fsx.Within(dataDir, dir):
		return dataDir
	case hasImageVolume || c.MountOf(dir).IsDisk:
		return path.Join(dir, "kraft")
	}
	return dir
}

// anonymousVolumeBetween returns the VOLUME of the image that is below target and contains
// dir, or "" if there is none. Docker and containerd create an anonymous volume for each
// VOLUME at which nothing is mounted, and that volume hides the mount at target.
func anonymousVolumeBetween(family *images.Family, target, dir string) string {
	for _, inner := range family.Volumes {
		if inner != path.Clean(target) && fsx.Within(inner, target) && fsx.Within(dir, inner) {
			return inner
		}
	}
	return ""
}
