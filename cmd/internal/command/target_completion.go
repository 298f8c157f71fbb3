package command

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// completeTargets returns a completion for saved clusters and k8s:// addresses. It leaves all other
// words to next.
func (r *targetResolver) completeTargets(next cobra.CompletionFunc) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		if addresses, isPartial, ok := r.app.Opener.CompleteAddress(typed); ok {
			matches, directive := offer(addresses, typed)
			if isPartial {
				directive |= cobra.ShellCompDirectiveNoSpace
			}
			return matches, directive
		}

		resolver := r.newResolver()
		if r.namespace != "" && len(args) == 0 && resolver.Needs.Names == source.NoNames {
			return offer(r.app.Opener.Kubernetes.ClusterNames(r.namespace), typed)
		}

		// The names of topics come from the cluster that the earlier words select.
		explicit, err := resolver.AddExplicitTarget(args)
		if cmp.Or(r.applyFlags(resolver.ImpliedFlags()), err) == nil && len(args) >= resolver.Needs.FirstSource() {
			args = explicit
		}
		return next(cmd, args, typed)
	}
}

// offer returns the candidates that begin with typed, and keeps the shell from adding file names.
func offer(candidates []string, typed string) ([]string, cobra.ShellCompDirective) {
	matches := sliceutil.Filter(candidates, func(candidate string) bool { return strings.HasPrefix(candidate, typed) })
	return matches, cobra.ShellCompDirectiveNoFileComp
}
