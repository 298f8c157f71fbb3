package doctor

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/kube"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/source"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// helperStartTimeout limits the wait for the helper container in which kraftctl reads a
// pod's volumes, so that a volume that cannot be mounted does not delay the diagnosis for long.
const helperStartTimeout = 15 * time.Second

// workloadInfo is what Kubernetes reports about the workloads that the k8s:// arguments
// refer to. A workload is a StatefulSet, a pod or a Strimzi cluster.
type workloadInfo struct {
	pods      []*collect.Pod
	manifests []manifest.File
	unusable  []collect.UnusableInput // the parts that cannot be checked, and why
	running   []string                // the addresses of the workloads in which Kafka is running
}

// readWorkloads reads the specifications, states and logs of the pods that args refer to. It
// returns args with each k8s:// address replaced by the addresses of the volumes to read.
func readWorkloads(app *cli.App, args []string) (*workloadInfo, []string, error) {
	app.LimitHelperStart(helperStartTimeout)

	info := &workloadInfo{}
	var expanded []string
	for _, arg := range args {
		if !source.IsKubernetes(arg) {
			expanded = append(expanded, arg)
			continue
		}
		workload, err := app.FindWorkload(arg)
		if err != nil {
			return nil, nil, err
		}
		info.add(app, workload)

		// An address of the form k8s://NAMESPACE/pod/NAME refers only to a pod's volumes.
		if source.IsCluster(arg) && slices.ContainsFunc(workload.Members, (*kube.Member).IsKafkaRunning) {
			info.running = append(info.running, arg)
		}
		expanded = append(expanded, cli.PodAddresses(workload)...)
	}
	return info, expanded, nil
}

// add records the pods and the manifests of one workload.
func (w *workloadInfo) add(app *cli.App, workload *kube.Workload) {
	ctx, stop := cli.Interruptible()
	defer stop()

	// The pods and the manifests are fetched concurrently.
	pods := make([]*collect.Pod, len(workload.Members))
	var group sync.WaitGroup
	for i, member := range workload.Members {
		group.Go(func() { pods[i] = workload.Describe(ctx, member, app.Now()) })
	}
	manifests, manifestsErr := workload.Manifests(ctx)
	group.Wait()

	// A missing Service is known only after the manifests have been fetched.
	for i, member := range workload.Members {
		pods[i].MissingService = workload.MissingService(member)
	}
	w.pods = append(w.pods, pods...)

	name := "the configuration of " + workload.Address.String()
	isStrimzi := workload.Members[0].IsStrimzi() // the same for all members
	switch {
	case isStrimzi:
		w.unusable = append(w.unusable, collect.UnusableInput{Name: name, Reason: collect.Reason{
			Cause:   collect.NotAvailable,
			Message: "the Strimzi operator generates the configuration",
			Hint:    "pass the Kafka and KafkaNodePool resources to 'kraftctl validate'",
		}})
	case manifestsErr != nil:
		reason := collect.ReasonOf(collect.NotAvailable, manifestsErr)
		w.unusable = append(w.unusable, collect.UnusableInput{Name: name, Reason: reason})
	default:
		w.addManifests(manifests)
	}
}

// addManifests records the manifests that no other workload has already contributed.
func (w *workloadInfo) addManifests(manifests []manifest.File) {
	for _, file := range manifests {
		hasSameName := func(other manifest.File) bool { return other.Name == file.Name }
		if !slices.ContainsFunc(w.manifests, hasSameName) {
			w.manifests = append(w.manifests, file)
		}
	}
}

// addRunningClusters adds the running workloads to targets: as addresses to query if the
// port-forwards to their controllers can be opened, and otherwise as unusable inputs.
func (w *workloadInfo) addRunningClusters(app *cli.App, targets *collect.Targets) {
	for _, address := range w.running {
		// ClusterOptions opens the port-forwards.
		if _, err := app.ClusterOptions(address); err != nil {
			targets.Unusable = append(targets.Unusable, collect.UnusableInput{
				Name:   "the controllers and partitions of " + address,
				Reason: collect.ReasonOf(collect.ClientSettings, err),
			})
			continue
		}
		targets.Addresses = append(targets.Addresses, address)
	}
}

// forwardToBrokers opens the port-forwards to the brokers of the k8s:// addresses in advance,
// so that the start of kubectl does not count toward the timeout. The result maps each
// address and broker ID to the server that was forwarded.
func forwardToBrokers(app *cli.App, addresses []string) map[string]map[int32]string {
	forwarded := map[string]map[int32]string{}
	for _, address := range addresses {
		if !source.IsKubernetes(address) {
			continue
		}
		// readWorkloads has already found and cached the workload.
		if workload, err := app.FindWorkload(address); err == nil {
			forwarded[address] = app.ForwardToBrokers(workload, collect.MaxForwardedServers)
		}
	}
	return forwarded
}

// preferLiveMetadata discards the metadata that was read from a pod's volume if the active
// controller of the pod's workload has provided the current metadata. The older metadata
// would only repeat or contradict the findings.
func preferLiveMetadata(app *cli.App, clusters []*collect.Cluster) {
	livePods := podsWithLiveMetadata(app, clusters)
	for _, cluster := range clusters {
		// The path of a directory on a volume starts with the address of its pod.
		directory := cluster.StoredMetadata.Value.Directory
		containsDirectory := func(pod string) bool { return strings.HasPrefix(directory+"/", pod+"/") }
		if slices.ContainsFunc(livePods, containsDirectory) {
			cluster.StoredMetadata = collect.Fact[collect.StoredMetadata]{}
		}
	}
}

// podsWithLiveMetadata returns the addresses of the pods in those workloads whose active
// controller has provided its metadata through a port-forward.
func podsWithLiveMetadata(app *cli.App, clusters []*collect.Cluster) []string {
	var pods []string
	for _, cluster := range clusters {
		query := cluster.LeaderQuery()
		isWorkload := query != nil && query.IsForwarded
		if !isWorkload || !cluster.LiveMetadata.Known() {
			continue
		}
		if workload, err := app.FindWorkload(query.Address); err == nil {
			pods = append(pods, cli.PodAddresses(workload)...)
		}
	}
	return pods
}

// markEmptyVolumes records which pods have no data. Their volumes must have been fetched.
func (w *workloadInfo) markEmptyVolumes(app *cli.App) {
	for _, pod := range w.pods {
		pod.HasEmptyVolume = app.IsEmptyPod(pod.Address)
	}
}
