package find

import "path"

// assignMetaOwners sets the owner of each meta.properties file that has none yet.
func (f *Found) assignMetaOwners() {
	isSource := map[string]bool{}
	for _, s := range f.Sources {
		isSource[s.Path] = true
	}

	for i := range f.Metas {
		if meta := &f.Metas[i]; meta.Owner == "" {
			meta.Owner = nearestSource(meta.Path, isSource)
		}
	}
}

// nearestSource returns the configuration that belongs to the nearest parent directory of
// file, or "" if there is none. The configuration of a directory DIR is
// DIR/server.properties or DIR.properties.
func nearestSource(file string, isSource map[string]bool) string {
	for dir := path.Dir(file); ; dir = path.Dir(dir) {
		if inside := path.Join(dir, "server.properties"); isSource[inside] {
			return inside
		}
		if sibling := dir + ".properties"; isSource[sibling] {
			return sibling
		}
		if dir == path.Dir(dir) {
			return "" // dir is "/" or "."
		}
	}
}
