// Package catalogue holds the documentation and examples of each rule.
package catalogue

import "embed"

// Files has the page SLUG.txtar of each rule.
//
//go:embed *.txtar
var Files embed.FS
