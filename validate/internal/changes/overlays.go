package changes

// This file lists the changed Compose files that affect a node without being read as a part of it.
// Only the command line of Compose shows which files are combined.

import (
	"path"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate/find"
	"github.com/kraftctl/kraftctl/validate/model"
)

// changedOverlays lists the changed files that may override one of the base's nodes. A new overlay is
// among them, because its nodes have no previous version of their own.
func (r *review) changedOverlays(before []*model.Node) []finding.Skipped {
	isRead := map[string]bool{}
	for _, n := range r.nodes {
		if isOverlay := n.Source.Deployment != nil && len(n.Source.Deployment.Bases) > 0; isOverlay {
			continue
		}
		isRead[n.Position.File] = true
		for _, file := range sliceutil.SortedSet(sliceutil.Map(n.Source.Container.Lines, fileOf)) {
			isRead[find.RelativePath(r.base.CurrentRoot, file)] = true
		}
	}
	for _, s := range r.unread {
		isRead[find.RelativePath(r.base.CurrentRoot, s.File)] = true
	}

	var skipped []finding.Skipped
	for _, file := range r.base.ChangedFiles {
		mayBeOverlay := !isRead[file.Name] && !r.base.Covered[filepath.Join(r.base.Root, file.Name)]
		old, found := sliceutil.Find(before, func(n *model.Node) bool { return mayBeOverlay && mayOverride(file, n) })
		if found {
			reason := "the file may affect " + titleOf(old) + " of " + r.base.CurrentName(old.DefiningFile()) +
				", but kraftctl cannot tell which files are deployed together"
			skipped = append(skipped, uncompared(path.Join(r.base.CurrentRoot, file.Name), "the change", reason))
		}
	}
	return slices.CompactFunc(skipped, func(a, b finding.Skipped) bool { return a.File == b.File })
}

func fileOf(place finding.Place) string { return place.File }

// mayOverride reports whether the file refers to the service of n, and is in or below its directory.
func mayOverride(f find.ChangedFile, n *model.Node) bool {
	isService := !n.IsPropertiesFile() && !n.Source.Container.InPod
	return isService && (f.IsProjectWide || slices.Contains(f.Services, titleOf(n))) &&
		filepath.IsLocal(find.RelativePath(path.Dir(n.Position.File), f.Name))
}
