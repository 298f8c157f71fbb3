// Package coordinators checks what consumer groups and transactions depend on: the internal
// topics, and the transactions that block consumers.
package coordinators
