// This file locates and reads the plan files that 'recover apply' writes. A plan file
// is the JSON report next to the seed, which is the directory with the recovered metadata log.
//
// The --hash of 'recover apply' protects the plan's decisions and the content of the seed. It cannot
// protect the receipts in the seed's directory or the arguments that printed commands repeat, and
// 'recover verify' takes no hash. One rule covers those: see [CheckPlanWriters].

package recovery

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
)

// maxPlanSize is the size in bytes of the largest plan that is read. A plan has a few
// lines for each partition, and a cluster can have millions of partitions.
const maxPlanSize = 1 << 30

// errBrokenLink reports that the plan file is a symbolic link whose target does not exist.
var errBrokenLink = errors.New("a broken symbolic link")

// ReadPlan reads a plan, and verifies its hash and its writers. name is either the plan file or the seed
// directory next to it. seedDir is the path of that directory, which need not exist.
func ReadPlan(name string) (plan *Plan, seedDir string, err error) {
	if err := CheckPlanWriters(name); err != nil {
		return nil, "", err
	}

	path, seedDir := locatePlan(name)
	data, err := readPlanData(path)
	if err != nil {
		return nil, "", explainPlanError(err)
	}
	plan, err = ParsePlan(data)
	if err != nil {
		return nil, "", explainPlanError(fmt.Errorf("%s: %w", path, err))
	}
	return plan, seedDir, nil
}

// CheckPlanWriters returns a conflict if another user can change the plan file or the seed directory.
// Neither needs to exist. name is as for [ReadPlan].
func CheckPlanWriters(name string) error {
	planFile, seedDir := locatePlan(name)
	for _, path := range []string{planFile, seedDir} {
		info, err := os.Stat(path)
		if err != nil {
			continue // what cannot be examined cannot be used either
		}
		if err := fsx.CheckWriters(path, info, parentOwner(planFile)...); err != nil {
			return explainPlanError(err)
		}
	}
	return nil
}

// parentOwner returns the owner of the directory that contains a plan file, if it is known. That user is
// trusted because the operator has chosen the directory. Under sudo, it is usually the operator.
func parentOwner(planFile string) []int {
	info, err := os.Stat(fsx.Parent(planFile))
	if err != nil {
		return nil
	}
	uid, _ := fsx.OwnerOf(info)
	return []int{uid}
}

// locatePlan returns the paths of a plan file and of its seed directory, given either one.
func locatePlan(name string) (planFile, seedDir string) {
	if dir, isPlanFile := strings.CutSuffix(name, stage.JSONReportSuffix); isPlanFile {
		return name, dir
	}
	return stage.ReportPrefix(name) + stage.JSONReportSuffix, name
}

// readPlanData returns the content of a plan file, up to maxPlanSize.
func readPlanData(path string) ([]byte, error) {
	file, err := fsx.OpenTrusted(path, parentOwner(path)...)
	if errors.Is(err, fs.ErrNotExist) {
		if target, linkErr := os.Readlink(path); linkErr == nil {
			return nil, fmt.Errorf("the recovery plan %s is %w to %q", path, errBrokenLink, target)
		}
		return nil, fmt.Errorf("cannot read the recovery plan: %w", err)
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()

	// A buffer that grows while it is read would need twice the size of a large plan.
	var data bytes.Buffer
	if info, err := file.Stat(); err == nil {
		data.Grow(int(min(info.Size(), maxPlanSize)) + bytes.MinRead)
	}
	_, err = data.ReadFrom(io.LimitReader(file, maxPlanSize))
	return data.Bytes(), err
}

// explainPlanError adds the kind and the fix to an error that keeps a plan from being used.
func explainPlanError(err error) error {
	if untrusted, isUntrusted := errors.AsType[*fsx.UntrustedError](err); isUntrusted {
		return &fault.Error{Code: fault.Conflict, Err: err, Hint: untrusted.Hint}
	}
	return &fault.Error{Code: fault.Usage, Err: err, Hint: planHint(err)}
}

// planHint returns the fix for a plan file that cannot be read.
func planHint(err error) string {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "pass the --out directory of 'kraftctl recover apply', or the " + stage.JSONReportSuffix +
			" file next to that directory"
	case errors.Is(err, fs.ErrPermission):
		return "give the user who runs kraftctl permission to read the file"
	case errors.Is(err, errBrokenLink):
		return "restore the link's target, or replace the link with a copy of the plan"
	case errors.Is(err, ErrUnsupportedPlan):
		return "use the version of kraftctl that wrote the plan"
	default:
		return "use an unmodified copy of the " + stage.JSONReportSuffix + " file that 'kraftctl recover apply' " +
			"wrote next to its --out directory"
	}
}
