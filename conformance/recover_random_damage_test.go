//go:build conformance

package conformance

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file generates the destruction of a random disaster.

// metadataSource is what remains of the metadata.
type metadataSource string

const (
	survivingLogs metadataSource = "logs"
	onlyBackup    metadataSource = "a backup"
	noMetadata    metadataSource = "no backup"
)

// clusterDamage is what the operator knows about a destruction.
type clusterDamage struct {
	source    metadataSource
	dead      []*node           // the nodes to list in --dead
	restored  *node             // a dead node that has the disks of earlierImage, or nil
	lostDisks map[string]string // the former directory IDs of the disks that are now empty, by path
	lostPower bool              // a broker lost unflushed records

	// forgetsSeed is true if a dedicated broker loses its metadata log again after recover apply.
	forgetsSeed bool
	// firstBroker is a lost broker that starts before the other brokers, or nil.
	firstBroker *node

	returning nodeReturn // has no nodes in most disasters
}

func (d *clusterDamage) isDead(n *node) bool { return slices.Contains(d.dead, n) }

func (d *clusterDamage) isLost(disk string) bool { return d.lostDisks[disk] != "" }

func (d *clusterDamage) wipe(t *testing.T, disks ...string) {
	t.Helper()
	for _, disk := range disks {
		d.lostDisks[disk] = textBetween(mustReadFile(t, filepath.Join(disk, "meta.properties")), "directory.id=", "\n")
		wipeDisk(t, disk)
	}
}

func (c *randomCluster) destroyedf(t *testing.T, format string, args ...any) {
	t.Helper()
	c.logf(t, format, args...)
	c.result.destruction = append(c.result.destruction, fmt.Sprintf(format, args...))
}

// destroy destroys at least the majority of the quorum. Unless brokersKeepRunning, all nodes must
// be stopped, as after a power failure.
func (c *randomCluster) destroy(t *testing.T, random *rand.Rand, brokersKeepRunning bool) *clusterDamage {
	t.Helper()
	d := &clusterDamage{source: survivingLogs, lostDisks: map[string]string{}}
	if !brokersKeepRunning && happens(random, 25) {
		d.source = pickOne(random, []metadataSource{onlyBackup, onlyBackup, onlyBackup, noMetadata})
	}
	c.destroyVoters(t, random, d)

	lostBrokerPercent := 30
	if c.shape.stopsCleanly {
		lostBrokerPercent = 100
	}
	if intact := sliceutil.Reject(c.brokers, d.isDead); len(intact) > 1 && happens(random, lostBrokerPercent) {
		n := pickOne(random, intact)
		if c.shape.stopsCleanly {
			d.firstBroker = n
		}
		c.kill(t, n)
		d.dead = append(d.dead, n)
		if n.isController() {
			copyDisks(t, c.path(currentDisks, n.name()), c.lastDisksOf(n))
		}
		d.wipe(t, n.allDisks()...)
		c.destroyedf(t, "lost node %d", n.id)
	}
	if intact := sliceutil.Reject(c.brokers, d.isDead); len(intact) > 0 && c.shape.logDirs > 1 && happens(random, 25) {
		n := pickOne(random, intact)
		c.kill(t, n)
		d.wipe(t, secondDisk(n))
		c.destroyedf(t, "lost second disk of %d", n.id)
	}
	if brokersKeepRunning {
		c.destroyedf(t, "brokers keep running")
		return d
	}

	if d.source == survivingLogs && happens(random, 20) {
		d.restored = pickOne(random, d.dead)
		copyDisks(t, c.path(earlierImage, d.restored.name()), c.path(currentDisks, d.restored.name()))
		for _, disk := range d.restored.allDisks() {
			delete(d.lostDisks, disk)
		}
		c.destroyedf(t, "node %d restored from an old image", d.restored.id)
	}
	d.forgetsSeed = happens(random, 35) && d.firstBroker == nil
	c.tearLogs(t, random, d)
	return d
}

func (c *randomCluster) destroyVoters(t *testing.T, random *rand.Rand, d *clusterDamage) {
	t.Helper()
	d.dead = shuffled(random, c.controllers)
	keepsDataPercent := 85
	if d.source == survivingLogs && happens(random, 70) {
		d.dead = d.dead[:c.shape.voters/2+1]
		keepsDataPercent = 40
	}
	c.kill(t, d.dead...)

	for _, n := range sliceutil.Filter(c.controllers, d.isDead) {
		copyDisks(t, c.path(currentDisks, n.name()), c.lastDisksOf(n))
		switch {
		case !n.isBroker() || !happens(random, keepsDataPercent):
			d.wipe(t, n.allDisks()...)
			c.destroyedf(t, "lost node %d", n.id)
		case len(n.allDisks()) > 1:
			d.wipe(t, n.metadataDisk())
			c.destroyedf(t, "lost metadata disk of %d", n.id)
		default:
			mustRemoveAll(t, n.metadataLog())
			c.destroyedf(t, "lost metadata log of %d", n.id)
		}
	}

	if d.source == survivingLogs && len(d.dead) == len(c.nodes) {
		d.source = onlyBackup
	}
	if d.source != survivingLogs {
		for _, n := range c.nodes {
			mustRemoveAll(t, n.metadataLog())
		}
		c.destroyedf(t, "no metadata log, %s", d.source)
	}
}

// tearLogs imitates the loss of unflushed writes.
func (c *randomCluster) tearLogs(t *testing.T, random *rand.Rand, d *clusterDamage) {
	t.Helper()
	lengths := randomStream(random.Int(), damageStream)
	for _, n := range c.brokers {
		disks := c.path(currentDisks, n.name(), "*")
		isFlushed := len(globFiles(t, disks, ".kafka_cleanshutdown")) > 0
		replicas := sliceutil.Reject(replicaDirsOn(t, disks), func(dir string) bool {
			return strings.HasPrefix(filepath.Base(dir), "__")
		})
		if !happens(random, 25) || isFlushed || len(replicas) == 0 {
			continue
		}
		for _, dir := range replicas {
			cutLogTail(t, dir, lengths.Int64N(1500))
		}
		d.lostPower = true
		c.destroyedf(t, "torn topic tails on %d", n.id)
	}

	withLog := sliceutil.Filter(c.nodes, func(n *node) bool { return exists(n.metadataLog()) })
	if len(withLog) > 0 && happens(random, 20) {
		n := pickOne(random, withLog)
		cutLogTail(t, n.metadataLog(), 1+random.Int64N(60))
		c.destroyedf(t, "torn metadata tail on %d", n.id)
	}
}

func cutLogTail(t *testing.T, dir string, length int64) {
	t.Helper()
	segments := segmentFiles(t, dir)
	if len(segments) == 0 {
		return
	}
	last := segments[len(segments)-1]
	if err := os.Truncate(last, max(0, fileSizes(t, segments)[last]-length)); err != nil {
		t.Fatal(err)
	}
}

// replicaDirsOn returns the partition directories on the disks that match a pattern, without
// stray, future and deleted replicas. No topic of a history has more than 10 partitions.
func replicaDirsOn(t *testing.T, disks string) []string {
	t.Helper()
	return globFiles(t, disks, "*-[0-9]")
}
