//go:build unix

// This file has the inputs of the jobs that run during a disaster recovery.

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/kraftctl/kraftctl/testkit/backups"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

const (
	// backupFiles is a pattern that matches the backup of each broker.
	backupFiles = "DIR/backups/*.tar.zst"

	recoverySources = " DIR/log " + backupFiles + " --dead 100,101,102 --as-node 100"
	planArgs        = "recover plan" + recoverySources

	// hashArgument stands for the hash of the plan, which saveHash stores in hashFile.
	hashArgument = "HASH"
	hashFile     = "hash"

	applyArgs = "recover apply" + recoverySources + " --out DIR/seed --hash " + hashArgument
)

// writeBackups writes a controller's metadata log, and the backups of 20 stopped brokers. Two of the
// backups have a copy of the log. A recovery accepts the backups for an hour.
func writeBackups(dir string, partitions int) error {
	log := filepath.Join(dir, "log")
	opts := simulate.Options{Size: 8 * mib, SegmentSize: gib, Seed: 1, Partitions: partitions, Brokers: 20}
	if err := simulate.Write(log, opts); err != nil {
		return err
	}
	return backups.Write(log, backups.Options{Dir: filepath.Join(dir, "backups"), Time: time.Now(), LogCount: 2})
}

// saveHash creates the plan, and stores its hash for applyArgs.
func saveHash(build, dir string) error {
	// The exit code is 1, because the plan may lose metadata.
	output, runErr := exec.Command(build, expand(planArgs+" -o json", dir)...).Output()
	var plan struct{ Hash string }
	if err := json.Unmarshal(output, &plan); err != nil {
		return fmt.Errorf("cannot create the recovery plan: %w", errors.Join(runErr, err))
	}
	return os.WriteFile(filepath.Join(dir, hashFile), []byte(plan.Hash), 0o600)
}

// removeSeed deletes what applyArgs creates.
func removeSeed(dir string) error {
	return removeMatches(filepath.Join(dir, "seed*"))
}

// writeSeed applies the plan, and writes the configuration of the controller that gets the seed.
func writeSeed(build, dir string) error {
	if err := errors.Join(saveHash(build, dir), removeSeed(dir)); err != nil {
		return err
	}

	// The exit code is 1, because no voter has the seed yet.
	apply := exec.Command(build, expand(applyArgs, dir)...)
	if output, err := apply.CombinedOutput(); err != nil && apply.ProcessState.ExitCode() != 1 {
		return fmt.Errorf("cannot apply the recovery plan: %w\n%s", err, output)
	}

	config := `process.roles=controller
node.id=100
controller.quorum.voters=100@127.0.0.1:19793,101@127.0.0.1:19794,102@127.0.0.1:19795
listeners=CONTROLLER://127.0.0.1:19793
controller.listener.names=CONTROLLER
log.dirs=` + filepath.Join(dir, "data") + "\n"
	return os.WriteFile(filepath.Join(dir, "server.properties"), []byte(config), 0o600)
}

// uninstallSeed gives the controller an empty log directory, and lets it install the seed again.
func uninstallSeed(dir string) error {
	return errors.Join(
		removeNodeData(dir),
		os.Mkdir(filepath.Join(dir, "data"), 0o750),
		os.RemoveAll(filepath.Join(dir, "seed", "installed-on-node-100.txt")),
	)
}
