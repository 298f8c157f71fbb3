package changes

// This file reviews the Compose overlays that have no previous version, and lists the changed files that
// may affect a node without being read as a part of it. Only the command line of Compose shows which
// files are combined.

import (
	"path"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate/find"
	"github.com/kraftctl/kraftctl/validate/model"
)

// A newOverlay is a Compose overlay whose nodes the base does not have, although it has those of the
// file that the overlay changes.
type newOverlay struct {
	before []*model.Node // the nodes of the base without the overlay
	after  []*model.Node
}

func isOverlay(n *model.Node) bool {
	return n.Source.Deployment != nil && len(n.Source.Deployment.Bases) > 0
}

// findNewOverlays returns the overlays that are new, or that did not change any node in the base.
func (r *review) findNewOverlays(before []*model.Node) []newOverlay {
	byFile := map[string][]*model.Node{}
	for _, old := range before {
		byFile[old.Position.File] = append(byFile[old.Position.File], old)
	}

	var overlays []newOverlay
	for _, nodes := range sliceutil.GroupBy(sliceutil.Filter(r.nodes, isOverlay), (*model.Node).DefiningFile) {
		if r.base.Root == "" || len(r.counterparts.unpaired(nodes)) < len(nodes) {
			continue
		}
		for _, file := range slices.Backward(nodes[0].Source.Deployment.Bases) {
			if old := byFile[find.RelativePath(r.base.CurrentRoot, file)]; len(old) > 0 {
				overlays = append(overlays, newOverlay{before: old, after: nodes})
				break
			}
		}
	}
	return overlays
}

// compareOverlay returns what an overlay would do to the nodes that run without it. It omits the
// reported changes, which the overlay has from its base.
func (r *review) compareOverlay(overlay newOverlay, in Input, reported []Change) Result {
	variant := *r
	variant.nodes = overlay.after
	variant.counterparts = pairing{}
	variant.counterparts.addByMark(overlay.before, overlay.after, titleOf, nil)

	result := variant.compare(overlay.before, in)
	result.Changes = sliceutil.Reject(result.Changes, func(ch Change) bool {
		return slices.ContainsFunc(reported, func(other Change) bool {
			return other.Drafts[0].Place == ch.Drafts[0].Place && other.OldValue == ch.OldValue
		})
	})

	// A file that did not exist may as well be meant for a new environment.
	node := overlay.after[0]
	isNewFile := slices.ContainsFunc(r.base.ChangedFiles, func(f find.ChangedFile) bool {
		return f.Name == node.Position.File && f.IsNew
	})
	if isNewFile {
		for _, ch := range result.Changes {
			ch.Drafts[0].Warn().
				AddEvidence("this finding assumes that you apply %s to the running project", node.DefiningFile())
		}
	}
	return result
}

// changedOverlays lists the changed files that may override one of the base's nodes, but were not compared.
func (r *review) changedOverlays(before []*model.Node, compared []newOverlay) []finding.Skipped {
	isRead := map[string]bool{}
	for _, overlay := range compared {
		isRead[overlay.after[0].Position.File] = true
	}
	for _, n := range r.nodes {
		if isOverlay(n) && r.counterparts[n] == nil {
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
