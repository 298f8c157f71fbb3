package cli

import (
	"fmt"
	"io/fs"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/archive"
	"github.com/kraftctl/kraftctl/rescue/collection"
	"github.com/kraftctl/kraftctl/source"
	"github.com/kraftctl/kraftctl/source/kafkaversion"
	"github.com/kraftctl/kraftctl/source/transport"
)

// This file opens collections. A collection is the archive that "kraftctl collect" writes. It
// describes the state of one node, and contains the node's metadata log.

// maxRemoteFiles is the number of files that an archive from another machine may contain. It
// bounds the memory for the list of those files.
const maxRemoteFiles = 100_000

// openedArchive is the result of opening a local archive, or of fetching one from another
// machine. It is cached until the end of the [App.Scope], so that a command sees a single
// state of each node.
type openedArchive struct {
	src        *inputfs.Source
	collection *collection.Collection // nil if the archive is not a collection
	err        error                  // if not nil, the other fields must not be used
}

// unpackCollection opens and verifies the collection in spool, which was fetched from address.
// machine names the sender in messages, such as "host kafka1".
func (app *App) unpackCollection(spool *inputfs.Spool, address, machine string) *openedArchive {
	limits := inputfs.Options{MaxUnpacked: transport.MaxOutput, MaxEntries: maxRemoteFiles}
	src, err := inputfs.ReadSpool(spool, address, limits)
	if err != nil {
		return &openedArchive{err: err}
	}
	app.closeWithScope(src)

	collected, err := app.verifyArchive(src)
	if err != nil {
		return &openedArchive{err: err}
	}
	if collected == nil {
		const hint = "make sure that the remote user's shell startup files, such as .bashrc, do not print anything"
		err := fault.New(fault.Failure, hint, "the output of %s is not an archive of 'kraftctl collect'", machine)
		return &openedArchive{err: err}
	}
	return &openedArchive{src: src, collection: collected}
}

// verifyArchive checks src against its manifest, if it is an archive that has one. It returns
// the collection in src, or nil if src is not a collection.
func (app *App) verifyArchive(src *inputfs.Source) (*collection.Collection, error) {
	if !hasManifest(src) {
		return nil, nil
	}
	manifest, err := archive.Verify(src.Root, src.DisplayPath)
	if err != nil {
		return nil, err
	}
	if manifest.Kind != archive.Collection {
		return nil, nil
	}

	collected, err := collection.Read(src.Root, manifest, src.DisplayPath)
	if err != nil {
		return nil, err
	}
	if app.replicaSpool != nil {
		// The command has asked to keep the replica lists out of memory.
		if err := collected.Spill(app.replicaSpool); err != nil {
			return nil, err
		}
	}
	return collected, nil
}

// hasManifest reports whether src is an archive with a manifest, as kraftctl writes them.
func hasManifest(src *inputfs.Source) bool {
	if src.Root == nil { // not an archive
		return false
	}
	_, err := fs.Stat(src.Root, archive.ManifestName)
	return err == nil
}

// OpenCollection opens argument if it is a collection, or a path on another machine. For any
// other argument, including a path that does not exist, it returns nil and no error.
func OpenCollection(app *App, argument string) (*Target, error) {
	path, _ := SplitPoint(argument)
	if !mayBeCollection(path) {
		return nil, nil
	}

	target, err := OpenTarget(app, argument, pathHint)
	if err != nil {
		return nil, err
	}
	if target.Collection == nil {
		return nil, nil
	}
	return &target, nil
}

// mayBeCollection reports whether path is on another machine, is standard input, or is a
// file that may be an archive.
func mayBeCollection(path string) bool {
	if source.IsHost(path) || path == inputfs.Stdin {
		return true
	}
	kind := source.ClassifyPath(path)
	return kind == source.Binary || kind == source.Stream
}

// CombineCollections returns the cluster that consists of the nodes in targets, which must all
// be collections. detected is the result of detecting the Kafka version on this machine. If
// that is only a guess, the version that was recorded in a collection takes precedence.
func CombineCollections(targets []*Target, detected kafkaversion.Result, overrides []config.Property) *collect.Cluster {
	version := VersionFact(detected, nil, nil)
	var nodes []collect.TransferredNode
	for _, target := range targets {
		nodeVersion := target.Collection.Version
		if nodeVersion.Known() && version.Certainty != collect.Observed {
			version = nodeVersion
		}
		nodes = append(nodes, collect.TransferredNode{Node: target.Collection.Node, Log: collectedLog(target)})
	}
	return collect.Combine(nodes, version, overrides)
}

// collectedLog returns the metadata log in a collection. The value is nil if the node has no
// log, and unknown if the log could not be read on the node.
func collectedLog(target *Target) collect.Fact[*metalog.Log] {
	if message := target.Collection.LogError; message != "" {
		return collect.NotKnown[*metalog.Log](collect.Reason{
			Cause:   collect.LocalError,
			Message: fmt.Sprintf("%s: cannot read the metadata log: %s", target.Src.DisplayPath, message),
		})
	}
	if len(target.Logs) == 0 {
		return collect.Observe[*metalog.Log](nil)
	}
	return collect.Observe(target.Logs[0])
}

// SpillReplicas keeps the replica lists of collections that are opened from now on out of
// memory. The command must call [collect.Directory.Load] to read them.
func (app *App) SpillReplicas() {
	app.replicaSpool = inputfs.NewSpool("")
	app.closeWithScope(app.replicaSpool)
}
