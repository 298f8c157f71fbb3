package source

import (
	"context"
	"errors"

	"github.com/kraftctl/kraftctl/access/source/kube"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/inputfs"
)

// This file reads nodes on other machines. It runs "kraftctl backup" on each host or pod, and
// caches the archive that the command prints, which can then be opened like a local one.

// A download is the archive that one host or pod prints.
type download struct {
	address string
	spool   *inputfs.Spool // receives the archive
	machine string         // names the sender in messages, such as "host kafka1"
	err     error          // why the machine could not be read
}

// FetchHosts reads, in parallel, the nodes of those arguments that are on other machines. A
// host that cannot be read is not an error of FetchHosts; [Opener.HostError] reports it.
func (o *Opener) FetchHosts(ctx context.Context, arguments []string) error {
	var hosts, pods []*download
	seen := map[string]bool{}
	for _, argument := range arguments {
		address, _ := SplitPoint(argument)
		isFetched := o.archives[address] != nil
		if !IsHost(address) || isFetched || seen[address] {
			continue
		}
		seen[address] = true

		d := &download{address: address, spool: inputfs.NewSpool("")}
		o.CloseWithScope(d.spool)
		if IsKubernetes(address) {
			pods = append(pods, d)
		} else {
			hosts = append(hosts, d)
		}
	}

	if err := o.SSH.fetch(ctx, hosts); err != nil {
		return err
	}
	o.cacheDownloads(hosts)
	if err := o.Kubernetes.fetch(ctx, pods); err != nil {
		return err
	}
	o.cacheDownloads(pods)
	return nil
}

// cacheDownloads stores the archive or the error of each download. Unpacking one archive at a time
// bounds the memory for decompression.
func (o *Opener) cacheDownloads(downloads []*download) {
	for _, d := range downloads {
		o.archives[d.address] = o.unpackBackup(d)
	}
}

// HostError returns why [Opener.FetchHosts] could not collect an argument. It returns nil for
// a host that was collected, and for a path on this machine.
func (o *Opener) HostError(argument string) error {
	address, _ := SplitPoint(argument)
	if opened := o.archives[address]; opened != nil && IsHost(address) {
		return opened.err
	}
	return nil
}

// requireHosts is like [Opener.FetchHosts], but also fails if any host cannot be read.
func (o *Opener) requireHosts(arguments []string) error {
	if err := o.FetchHosts(context.Background(), arguments); err != nil {
		return err
	}

	var failures []error
	for _, argument := range arguments {
		if err := o.HostError(argument); err != nil {
			failures = append(failures, err)
		}
	}
	return fault.Join(failures)
}

// IsEmptyPod reports whether a pod could not be fetched because it is known to have no Kafka
// data. If a pod was fetched, only the facts in its backup show whether it has data.
func (o *Opener) IsEmptyPod(address string) bool {
	fetchErr := o.HostError(address)
	if fetchErr == nil {
		return false
	}
	if errors.Is(fetchErr, kube.ErrEmptyVolume) {
		return true
	}

	// The pod could not be read for another reason, which may be that it has no volume.
	member, err := o.Kubernetes.findMember(address)
	return err == nil && member.HasNoVolume()
}
