package model

import (
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// IsDataDirKey reports whether key sets the log directories or the metadata directory.
func IsDataDirKey(key string) bool {
	return key == config.LogDirsKey || key == config.LogDirKey || key == config.MetadataDirKey
}

// DataDirsKey returns the key that sets the log directories, or log.dirs if none does.
func (n *Node) DataDirsKey() string {
	if !n.IsSet(config.LogDirsKey) && n.IsSet(config.LogDirKey) {
		return config.LogDirKey
	}
	return config.LogDirsKey
}

// ForEachDataDir calls visit for each log directory and for the metadata directory, with
// the key that sets the directory.
func (n *Node) ForEachDataDir(visit func(key, dir string)) {
	if key := n.DataDirsKey(); !n.IsUnknown(key) {
		for _, dir := range n.LogDirs {
			if dir != "" {
				visit(key, dir)
			}
		}
	}

	if dir := n.KnownText(config.MetadataDirKey); dir != "" {
		visit(config.MetadataDirKey, dir)
	}
}

// IsVolatile reports whether the operating system may empty dir.
func IsVolatile(dir string) bool {
	return fsx.Within(dir, "/tmp") || fsx.Within(dir, "/var/tmp") || fsx.Within(dir, "/dev/shm")
}
