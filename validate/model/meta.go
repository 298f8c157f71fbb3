package model

import (
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/validate/find"
)

// MetaFile is a valid meta.properties file of a node.
type MetaFile struct {
	find.Meta
	metaprops.Properties
	Node *Node // the node whose log directory contains the file
}

// Place returns the location of key, or the first line if the key is missing.
func (m *MetaFile) Place(key string) finding.Place {
	if m.ClusterIDPlace != nil {
		return *m.ClusterIDPlace
	}

	position := java.Position{Line: 1, Column: 1}
	props, _ := java.ParseProperties(m.Text) // the file is known to be valid
	if entry, ok := props.Lookup(key); ok {
		position = entry.Place()
	}
	return finding.Place{File: m.Path, Line: position.Line, Column: position.Column}
}
