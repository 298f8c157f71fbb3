package deployfile

// This file determines the user that runs Kafka, and therefore owns its files.

import (
	"slices"
	"strconv"
	"strings"
)

// User is the user that runs Kafka in a container.
type User struct {
	ID int
	// MayGetAccess is true if fsGroup or another container may make existing files writable for the user.
	MayGetAccess bool
	// MayBeReplaced is true for the image's user in a pod, for which OpenShift chooses another.
	MayBeReplaced bool
}

// findUser returns [Node.User].
func (d *deployment) findUser() *User {
	// The start script of an unknown image may switch to another user, as Bitnami's does for root.
	id, isKnown := d.userID()
	if !isKnown || !d.hasKnownImage || d.hasUnknownLayout || id == 0 && d.family.is(bitnamiFamily) {
		return nil
	}

	user := &User{ID: id}
	if d.pod == nil {
		user.MayGetAccess = slices.ContainsFunc(d.mounts, func(m mount) bool {
			return d.storesDataOn(m) && d.mayBePrepared(m)
		})
		return user
	}

	_, isSet := d.pod.runAsUser(d.spec)
	user.MayBeReplaced = !isSet
	user.MayGetAccess = d.pod.spec.get("securityContext", "fsGroup") != nil ||
		slices.ContainsFunc(d.mounts, func(m mount) bool {
			return d.storesDataOn(m) && slices.ContainsFunc(d.pod.initContainersOf(m.name), d.pod.mayRunAsRoot)
		})
	return user
}

// userID returns the user with which the container of a known image starts.
func (l *launch) userID() (id int, isKnown bool) {
	if l.runsAsImageUser() {
		return l.family.user, true
	}
	if l.pod != nil {
		return l.pod.runAsUser(l.spec)
	}

	name, _, _ := strings.Cut(l.user, ":")
	id, err := strconv.Atoi(name)
	return id, err == nil || name == "root"
}
