package collect

import "github.com/kraftctl/kraftctl/source"

// IsClusterAddress reports whether name, such as the file of a finding, refers to a running cluster
// or to one of its pods rather than to a file.
func IsClusterAddress(name string) bool { return source.IsCluster(name) || source.IsKubernetes(name) }
