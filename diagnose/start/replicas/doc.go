// Package replicas checks what a broker does with its replicas while it loads them: which ones it
// cannot load, sets aside or deletes.
package replicas
