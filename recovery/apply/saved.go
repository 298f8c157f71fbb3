package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"syscall"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/recovery"
	"github.com/kraftctl/kraftctl/recovery/plantext"
)

// ReadSaved returns the plan with the given hash if out already holds its complete seed, and nil if
// the seed has yet to be written. The plan cannot be created again once a node has been changed.
func ReadSaved(out, hash string) (*recovery.Plan, error) {
	isMissing := func(path string) bool {
		_, err := fsx.OS{}.Lstat(path)
		return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
	}
	planFile := stage.ReportPrefix(out) + stage.JSONReportSuffix
	switch {
	case !isMissing(planFile) && isMissing(out):
		return nil, fault.New(fault.Usage, "to continue that recovery, copy the directory here; for a new recovery, "+
			"pass another --out", "found the plan %s, but not the directory %q with its metadata log", planFile, out)
	case isMissing(planFile) || isMissing(metaprops.FileIn(out)): // meta.properties is written last
		return nil, nil
	}

	plan, _, err := recovery.ReadPlan(out)
	if err != nil {
		return nil, err
	}
	if plan.Hash != hash {
		return nil, fault.New(fault.Conflict, "pass a new or empty directory to --out",
			"directory %q belongs to another plan (hash %.16s...); nothing was written", out, plan.Hash)
	}
	if err := plan.CheckVersion(); err != nil {
		return nil, err
	}
	return plan, nil
}

// Save writes the seed to out and the plan next to it. Afterward, the plan no longer refers to its
// sources, which can be closed. If Save succeeds, [ReadSaved] accepts the result.
func Save(ctx context.Context, plan *recovery.Plan, out string) error {
	if err := recovery.CheckPlanWriters(out); err != nil {
		return err
	}

	err := stage.Make(ctx, fsx.OS{}, plan.Work(out, stage.ReportPrefix(out), plantext.Verbose(plan, 0)))
	for i := range plan.Files {
		plan.Files[i].Open = nil
	}
	if err != nil {
		return err
	}

	// Some file systems ignore the requested permissions, or give new files to another user.
	return recovery.CheckPlanWriters(out)
}

// leaderReceipt is the file in the seed's directory for [recovery.Receipts.HadLeader].
const leaderReceipt = "leader-elected.txt"

// nodeReceipt returns the name of the file that shows that a node has received the seed.
func nodeReceipt(id int32) string { return fmt.Sprintf("installed-on-node-%d.txt", id) }

// readReceipts returns the receipts in the seed's directory. It fails unless more can be added.
func readReceipts(plan *recovery.Plan, seedDir string) (recovery.Receipts, error) {
	entries, err := fsx.OS{}.ReadDir(seedDir)
	if err := cmp.Or(err, fsx.OS{}.Writable(seedDir)); err != nil {
		return recovery.Receipts{}, fault.New(fault.Failure, "make the directory writable",
			"cannot record in %s which nodes have the recovered metadata log: %w", seedDir, err)
	}
	exists := func(name string) bool {
		return slices.ContainsFunc(entries, func(entry fs.DirEntry) bool { return entry.Name() == name })
	}

	receipts := recovery.Receipts{HadLeader: exists(leaderReceipt)}
	for _, node := range plan.Nodes {
		if exists(nodeReceipt(node.ID)) {
			receipts.Installed = append(receipts.Installed, node.ID)
		}
	}
	return receipts, nil
}

// writeReceipt durably creates a receipt unless it exists. It records what has already happened, so an
// interrupt does not cancel it.
func writeReceipt(ctx context.Context, seedDir, name string) error {
	write := func(w io.Writer) error {
		_, err := io.WriteString(w, "Do not remove this file: installing the log twice can stop the whole cluster.\n"+
			"When the recovery is complete, delete this directory, its copies and its report files.\n")
		return err
	}
	receipt := stage.Result{Path: fsx.Join(seedDir, name), Mode: stage.Shared, Write: write}
	err := stage.NewFile(context.WithoutCancel(ctx), fsx.OS{}, receipt)
	if errors.Is(err, stage.ErrExists) {
		return nil
	}
	return err
}
