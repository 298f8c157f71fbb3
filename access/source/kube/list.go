// This file lists namespaces, and the Kafka clusters in a namespace.

package kube

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/packaging"
)

// ListNamespaces returns the sorted names of all namespaces.
func (c *Client) ListNamespaces(ctx context.Context) ([]string, error) {
	type namespace struct {
		Metadata objectMeta `json:"metadata"`
	}
	found, err := getAll[namespace](ctx, c, "", "namespaces")
	return validNames(sliceutil.Map(found, func(n *namespace) string { return n.Metadata.Name })), err
}

// ListClusters returns the sorted names of the Strimzi clusters in a namespace, and of the
// StatefulSets that appear to run Kafka. A user who may list only pods does not see stopped clusters.
func (c *Client) ListClusters(ctx context.Context, namespace string) ([]string, error) {
	if !objectName().MatchString(namespace) {
		return nil, fault.New(fault.Usage, "",
			`invalid namespace %q: must consist of lowercase letters, digits and "-"`, namespace)
	}

	var (
		sets               []*statefulSet
		kafkas             []*StrimziResource
		setsErr, kafkasErr error
		group              sync.WaitGroup
	)
	group.Go(func() { sets, setsErr = getAll[statefulSet](ctx, c, namespace, "statefulsets.apps") })
	group.Go(func() { kafkas, kafkasErr = getAll[StrimziResource](ctx, c, namespace, kafkaResources) })
	pods, err := getAll[pod](ctx, c, namespace, "pods")
	group.Wait()
	if err != nil {
		return nil, err
	}
	if isUnknownResource(kafkasErr) {
		kafkasErr = nil
	}
	for _, err := range []error{setsErr, kafkasErr} {
		if err != nil && !isDenied(err) {
			return nil, err
		}
	}

	names := sliceutil.Map(pods, (*pod).clusterName)
	for _, set := range sets {
		if template, err := podFromTemplate(set, 0); err == nil {
			names = append(names, template.clusterName())
		}
	}
	for _, kafka := range kafkas {
		names = append(names, kafka.Name)
	}

	names = validNames(names)
	if len(names) == 0 {
		return nil, cmp.Or(setsErr, kafkasErr)
	}
	return names, nil
}

// validNames returns the distinct names that can be part of an address, in sorted order.
func validNames(names []string) []string {
	valid := sliceutil.Filter(names, objectName().MatchString)
	slices.Sort(valid)
	return slices.Compact(valid)
}

// clusterName returns the Strimzi cluster or the StatefulSet of a Kafka node, or "" for another pod.
func (p *pod) clusterName() string {
	labels := p.Metadata.Labels
	if cluster := labels[strimziClusterLabel]; cluster != "" {
		if labels[strimziNameLabel] != cluster+"-kafka" {
			return "" // another component, such as Kafka Connect
		}
		return cluster
	}

	setName, _, isInSet := splitPodName(labels["statefulset.kubernetes.io/pod-name"])
	if !isInSet || !slices.ContainsFunc(slices.Concat(p.Spec.InitContainers, p.Spec.Containers), suggestsKafka) {
		return ""
	}
	return setName
}

// serverImage matches the last element of an image such as apache/kafka:4.3.1, but not kafka-ui.
var serverImage = text.LazyRegexp(packaging.ServerImageNames + `([:@]|$)`)

// suggestsKafka reports whether a container appears to run or prepare a Kafka node.
func suggestsKafka(c container) bool {
	setsRoles := slices.ContainsFunc(c.Env, func(v variable) bool {
		return strings.HasSuffix(v.Name, "_PROCESS_ROLES")
	})
	return c.Name == "kafka" || setsRoles || c.runsEnsure() || serverImage().MatchString(path.Base(c.Image))
}
