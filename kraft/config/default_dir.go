package config

// DefaultLogDir returns the directory in which the node keeps data only because the user has
// configured none. That is Kafka's /tmp/kafka-logs, or the default of a container image.
func (n *Node) DefaultLogDir() (dir string, found bool) {
	// A dedicated controller needs a formatted log.dirs, but writes only to metadata.log.dir.
	isUnused := !n.IsBroker() && n.IsSet(MetadataDirKey)

	isConfigured := n.IsSet(LogDirsKey) || n.IsSet(LogDirKey)
	if entry, _ := n.Props.Lookup(LogDirsKey); n.hasImageLogDirs {
		isConfigured = entry.KeyPos.IsZero() // only an override can replace the image's default
	}
	if isUnused || isConfigured || len(n.LogDirs) == 0 {
		return "", false
	}
	return n.LogDirs[0], true
}
