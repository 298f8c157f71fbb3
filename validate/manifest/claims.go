package manifest

// This file predicts what the volume of a PersistentVolumeClaim looks like when it is new,
// and reports claims that Kafka cannot use.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Likelihood is the confidence with which a property of a volume follows from the files.
type Likelihood int

// The likelihoods, in ascending order.
const (
	Unlikely Likelihood = iota
	Likely
	Proven
)

// Severity returns the severity of a fault that crashes a pod with this likelihood.
func (l Likelihood) Severity() finding.Severity {
	switch l {
	case Proven:
		return finding.Error
	case Likely:
		return finding.Warning
	default:
		return finding.Info
	}
}

// provisioning describes the root directory of a claim's volume.
type provisioning struct {
	ownedByRoot  Likelihood // only root can write to it
	lostAndFound Likelihood // it contains the directory lost+found
}

// diskProvisioners create a file system on a new block device, which is ext4 by default.
var diskProvisioners = []string{
	"ebs.csi.aws.com", "ebs.csi.eks.amazonaws.com", "kubernetes.io/aws-ebs",
	"pd.csi.storage.gke.io", "kubernetes.io/gce-pd",
	"disk.csi.azure.com", "kubernetes.io/azure-disk",
}

// directoryStorage matches the storage classes and provisioners that provide a directory of
// an existing file system, which is usually writable for all users.
var directoryStorage = text.LazyRegexp(`(?i)local-?path|host-?path|nfs|\befs\b|azure-?file|file\.csi|filestore|cephfs`)

// provisioningOf predicts the state of a claim's new volume. The claim is nil if the files
// do not define it.
func (p pod) provisioningOf(claim *node) provisioning {
	className := claim.text("spec", "storageClassName")
	class, _ := p.findResource("StorageClass", className)
	provisioner := class.text("provisioner")
	if directoryStorage().MatchString(cmp.Or(provisioner, className)) || p.bindsToDirectory(claim) {
		return provisioning{ownedByRoot: Unlikely, lostAndFound: Unlikely}
	}

	// A volume that is restored or bound by name may have been repaired by hand.
	isNew := claim.get("spec", "dataSource") == nil && claim.get("spec", "dataSourceRef") == nil &&
		claim.get("spec", "volumeName") == nil
	result := provisioning{ownedByRoot: Likely, lostAndFound: Likely}
	if isNew && slices.Contains(diskProvisioners, provisioner) {
		result = provisioning{ownedByRoot: Proven, lostAndFound: Proven}
	}

	// Only the ext file systems are expected to have lost+found.
	for _, parameter := range class.pairs("parameters") {
		isFileSystem := strings.HasSuffix(strings.ToLower(parameter.key.value), "fstype")
		if isFileSystem && !strings.HasPrefix(parameter.value.value, "ext") {
			result.lostAndFound = Unlikely
		}
	}
	return result
}

// bindsToDirectory reports whether the files define a hostPath or NFS volume for a claim.
func (p pod) bindsToDirectory(claim *node) bool {
	volumes := p.findResources("PersistentVolume", claim.text("spec", "volumeName"))
	return slices.ContainsFunc(volumes, func(pv resource) bool {
		isDirectory := pv.get("spec", "hostPath") != nil || pv.get("spec", "nfs") != nil
		return isDirectory && pv.text("spec", "storageClassName") == claim.text("spec", "storageClassName")
	})
}

// runAsUser returns the user ID that the container or else the pod specifies, and whether
// there is one.
func (p pod) runAsUser(container *node) (user int, isSet bool) {
	const unset = -1
	podUser := p.spec.number(unset, "securityContext", "runAsUser")
	user = container.number(podUser, "securityContext", "runAsUser")
	return user, user >= 0
}

// mayRunAsRoot reports whether a container may be able to change the owner of a file.
func (p pod) mayRunAsRoot(container *node) bool {
	if user, isSet := p.runAsUser(container); isSet {
		return user == 0
	}
	nonRoot := cmp.Or(container.text("securityContext", "runAsNonRoot"), p.spec.text("securityContext", "runAsNonRoot"))
	hasNonRootImage := isKnownImage(container.text("image")) || isKraftctl(container)
	return nonRoot != "true" && !hasNonRootImage
}

// isKraftctl reports whether a container uses kraftctl's own image.
func isKraftctl(container *node) bool { return parseImage(container.text("image")).is("kraftctl") }

// initContainersOf returns the init containers that mount a volume.
func (p pod) initContainersOf(volume string) []*node {
	mountsVolume := func(m *node) bool { return m.text("name") == volume }
	return sliceutil.Filter(p.spec.list("initContainers"), func(container *node) bool {
		return slices.ContainsFunc(container.list("volumeMounts"), mountsVolume)
	})
}

// mayCleanUp reports whether an unknown program can change a volume before Kafka starts.
func (c *container) mayCleanUp(m mount) bool {
	isBitnami := c.family == bitnamiFamily
	hasUnknownScript := !c.hasKnownImage || c.hasCustomScript || isBitnami
	if hasUnknownScript && !c.startsDirectly {
		return true
	}
	return slices.ContainsFunc(c.pod.initContainersOf(m.name), func(init *node) bool { return !isKraftctl(init) })
}

// checkOwner reports a claim to which Kafka's user cannot write without an fsGroup.
func (p *pod) checkOwner(c *container) {
	if p.spec.get("securityContext", "fsGroup") != nil || p.mayRunAsRoot(c.spec) {
		return
	}
	dataMount, found := sliceutil.Find(c.mounts, func(m mount) bool {
		if m.claim == nil || !c.storesDataOn(m) {
			return false
		}
		// An init container that runs as root may change the owner.
		return !slices.ContainsFunc(p.initContainersOf(m.name), p.mayRunAsRoot)
	})
	if !found {
		return
	}

	likelihood := dataMount.claim.ownedByRoot
	user, isUserSet := p.runAsUser(c.spec)
	if !isUserSet {
		if !c.hasKnownImage {
			return // the user of the image is unknown too
		}
		// OpenShift adds an fsGroup to the pods for which it chooses the user.
		user = c.family.user
		likelihood = min(likelihood, Likely)
	}

	verb := "may be"
	if likelihood == Proven {
		verb = "will be"
	}
	c.Faults = append(c.Faults, finding.Finding{
		Rule:     BindMountOwner,
		Severity: likelihood.Severity(),
		Key:      "log.dirs",
		Place:    dataMount.place,
		Message:  fmt.Sprintf("a new volume for log.dirs %s owned by root, but Kafka runs as user %d", verb, user),
		Fix:      fmt.Sprintf("Set securityContext.fsGroup: %d in the pod's spec.", user),
	})
}

// checkHiddenClaim reports a persistent volume that a VOLUME of the image hides from Kafka,
// or from the init container that formats the storage. It returns true if there is one.
func (c *container) checkHiddenClaim() bool {
	for _, dir := range slices.Sorted(maps.Keys(c.Storage)) {
		if c.reportHiddenClaim(c, dir, "Kafka's data is lost whenever the container is recreated.") {
			return true
		}

		// A start script would format the storage again.
		if !c.startsDirectly {
			continue
		}
		for _, spec := range c.pod.initContainersOf(c.mountOf(dir).name) {
			formatter := c.pod.newContainer(spec, c.Name)
			formatter.family, formatter.hasKnownImage = familyOf(parseImage(formatter.Image), nil)
			runsFormat := strings.Contains(strings.Join(formatter.words(), " "), "kafka-storage")
			if !formatter.hasKnownImage || !runsFormat {
				continue
			}
			const why = "The init container formats a temporary directory, so Kafka will not find meta.properties."
			if c.reportHiddenClaim(&formatter, dir, why) {
				return true
			}
		}
	}
	return false
}

// reportHiddenClaim adds a fault to c and returns true if an image volume hides the mount
// that should hold dir. The affected container is c itself or one of its init containers.
func (c *container) reportHiddenClaim(affected *container, dir, why string) bool {
	m := affected.mountOf(dir)
	imageVolume := affected.anonymousVolumeBetween(m.target, dir)
	if m.source == "" || imageVolume == "" {
		return false
	}

	// A manifest does not show which runtime the nodes use, so this is only a warning.
	const assumption = "This assumes that the container runtime mounts image volumes, as containerd does by default."

	// With this subPath, the files stay where the other containers of the pod expect them.
	subPath := strings.TrimPrefix(m.pathInVolume(imageVolume), "/")
	c.Faults = append(c.Faults, finding.Finding{
		Rule:    DataNotOnVolume,
		Key:     "log.dirs",
		Place:   m.place,
		Message: fmt.Sprintf("the image's VOLUME %s hides the volume that is mounted at %s", imageVolume, m.target),
		Why:     why + " " + assumption,
		Fix: fmt.Sprintf("Mount the volume at %s with subPath: %s. Copy the data of running pods first.",
			imageVolume, subPath),
	})
	return true
}
