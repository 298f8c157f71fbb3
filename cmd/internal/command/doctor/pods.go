package doctor

import (
	"slices"
	"sync"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/kube"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// workloadFacts are what Kubernetes reports about the k8s:// arguments.
type workloadFacts struct {
	pods      []*collect.Pod
	manifests []manifest.File
	unusable  []collect.UnusableInput
}

// readWorkloads reads the specifications, states and logs of the pods that args refer to. It
// returns args with each k8s:// address replaced by the addresses of the volumes to read.
func readWorkloads(app *cli.App, args []string) (*workloadFacts, []string, error) {
	facts := &workloadFacts{}
	var expanded []string
	for _, arg := range args {
		if !kube.IsAddress(arg) {
			expanded = append(expanded, arg)
			continue
		}
		workload, err := app.FindWorkload(arg)
		if err != nil {
			return nil, nil, err
		}
		facts.add(app, workload)
		expanded = append(expanded, cli.PodAddresses(workload)...)
	}
	return facts, expanded, nil
}

func (f *workloadFacts) add(app *cli.App, workload *kube.Workload) {
	ctx, stop := cli.Interruptible()
	defer stop()

	pods := make([]*collect.Pod, len(workload.Members))
	var group sync.WaitGroup
	for i, member := range workload.Members {
		group.Go(func() { pods[i] = workload.Describe(ctx, member, app.Now()) })
	}
	manifests, err := workload.Manifests(ctx)
	group.Wait()
	f.pods = append(f.pods, pods...)

	name := "the configuration of " + workload.Address.String()
	switch {
	case workload.Members[0].IsStrimzi():
		f.unusable = append(f.unusable, collect.UnusableInput{Name: name, Reason: collect.Reason{
			Cause:   collect.NotAvailable,
			Message: "the Strimzi operator generates it",
			Hint:    "pass the Kafka and KafkaNodePool resources to 'kraftctl validate'",
		}})
	case err != nil:
		f.unusable = append(f.unusable, collect.UnusableInput{Name: name, Reason: collect.ReasonOf(collect.NotAvailable, err)})
	default:
		for _, file := range manifests {
			if !slices.ContainsFunc(f.manifests, func(other manifest.File) bool { return other.Name == file.Name }) {
				f.manifests = append(f.manifests, file)
			}
		}
	}
}

// noteEmptyVolumes records which pods have no data. Their volumes must have been fetched.
func (f *workloadFacts) noteEmptyVolumes(app *cli.App) {
	for _, pod := range f.pods {
		pod.HasEmptyVolume = app.IsEmptyPod(pod.Address)
	}
}
