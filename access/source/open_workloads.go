package source

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/kraftctl/kraftctl/access/source/kube"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate/deployfile/workspace"
)

// This file reads what Kubernetes reports about the workloads that the k8s:// arguments of
// [Open] refer to. A workload is a StatefulSet, a pod or a Strimzi cluster.

// maxConcurrentLogs limits the kubectl processes that read the logs of one workload.
const maxConcurrentLogs = 16

// addWorkloads reads the specifications, states and logs of the pods that the arguments refer to. It
// returns the arguments with each k8s:// address replaced by the addresses of the volumes to read.
func (b *setBuilder) addWorkloads(ctx context.Context) ([]string, error) {
	var expanded []string
	for _, arg := range b.args.Names {
		if !IsKubernetes(arg) {
			expanded = append(expanded, arg)
			continue
		}
		workload, err := b.opener.Kubernetes.FindWorkload(arg)
		if err != nil {
			return nil, err
		}
		if b.args.SkipVolumes && isWorkload(arg) {
			b.addresses = append(b.addresses, arg)
			continue
		}
		if !b.args.OnlyNodes {
			b.addWorkload(ctx, workload)
		}

		// An address of the form k8s://NAMESPACE/pod/NAME refers only to a pod's volumes.
		if IsCluster(arg) && slices.ContainsFunc(workload.Members, (*kube.Member).IsKafkaRunning) {
			b.addresses = append(b.addresses, arg)
		}
		expanded = append(expanded, podAddresses(workload)...)
	}
	return expanded, nil
}

// addWorkload records the pods and the manifests of one workload.
func (b *setBuilder) addWorkload(ctx context.Context, workload *kube.Workload) {
	env := b.opener.env
	ctx, stop := env.Interruptible(ctx)
	defer stop()

	// The pods, the operator's log and the manifests are fetched concurrently.
	pods := make([]*kube.Description, len(workload.Members))
	var group sync.WaitGroup
	group.Go(func() {
		sliceutil.ForEachConcurrently(workload.Members, maxConcurrentLogs, func(i int, member *kube.Member) {
			pods[i] = workload.Describe(ctx, member, env.Now())
		})
	})
	var operatorLog *kube.Log
	var operatorErr error
	group.Go(func() { operatorLog, operatorErr = workload.ReadOperatorLog(ctx, env.Now()) })
	manifests, manifestsErr := workload.Manifests(ctx)
	group.Wait()
	pods[0].OperatorLog = operatorLog
	pods[0].OperatorErr = operatorErr

	// A missing Service is known only after the manifests have been fetched.
	for i, member := range workload.Members {
		pods[i].MissingService = workload.MissingService(member)
		pods[i].ClusterFlags = b.opener.Kubernetes.VolumeFlags()
	}
	b.set.Pods = append(b.set.Pods, pods...)

	b.addUnreadClaims(workload)

	if manifestsErr != nil {
		b.addUnusable("the configuration of "+workload.Address.String(), PartOfWorkload, manifestsErr)
		return
	}
	b.addManifests(manifests)
}

// addUnreadClaims records the claims of a workload that will not be read as the volume of a member.
func (b *setBuilder) addUnreadClaims(workload *kube.Workload) {
	if workload.ClaimsErr != nil {
		b.addUnusable("the claims of "+workload.Address.String(), PartOfWorkload, workload.ClaimsErr)
	}
	for _, name := range workload.LeftoverClaims() {
		b.addUnusable("claim "+name, PartOfWorkload,
			errors.New("no current node of the Strimzi cluster uses the claim"))
	}
}

// addManifests records the manifests that no other workload has already contributed.
func (b *setBuilder) addManifests(manifests []workspace.File) {
	for _, file := range manifests {
		hasSameName := func(other workspace.File) bool { return other.Name == file.Name }
		if !slices.ContainsFunc(b.manifests, hasSameName) {
			b.manifests = append(b.manifests, file)
		}
	}
}
