package shell

import (
	"maps"
	"path"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// export tells whether child processes get a variable. The values are in ascending order.
type export int

const (
	notExported   export = iota
	maybeExported        // it depends on a condition whose result is unknown
	exported
)

// variable is a shell variable. The zero value is a variable that is known to be unset.
type variable struct {
	value   string
	set     bool
	export  export
	isArray bool // see [variable.elements]
}

// inherited returns the variable as a child process gets it.
func (v variable) inherited() variable {
	switch v.export {
	case notExported:
		return variable{}
	case maybeExported:
		return variable{value: Computed, set: true, export: maybeExported}
	default:
		return v
	}
}

// state is everything that a statement can change, on one path through the script.
type state struct {
	variables map[string]variable
	functions map[string]*syntax.Stmt
	params    []string // $1, $2 and so on
	dir       string   // the working directory
	exportAll export   // what an assignment does to its variable; see "set -a"
	// hasMoreEnv is true if a variable that is missing from the map may have any value.
	hasMoreEnv bool

	files  map[string]string // the files that were written, by absolute path
	stdout string            // the output so far
	ended  bool              // this path has exited or has started the target
}

func newState(container Container) state {
	s := state{
		variables:  map[string]variable{"HOSTNAME": {value: container.Hostname, set: true}},
		functions:  map[string]*syntax.Stmt{},
		files:      map[string]string{},
		hasMoreEnv: container.HasMoreEnv,
		dir:        WorkingDirectory,
	}
	for name, value := range container.Env {
		s.variables[name] = variable{value: value, set: true, export: exported}
	}
	return s
}

// clone returns a copy that can be changed independently. It shares params, whose
// elements are never modified.
func (s state) clone() state {
	s.variables = maps.Clone(s.variables)
	s.functions = maps.Clone(s.functions)
	s.files = maps.Clone(s.files)
	return s
}

// assign sets a variable. A variable that was exported stays exported.
func (s *state) assign(name, value string) {
	if len(value) > maxValue {
		value = Computed
	}
	s.variables[name] = variable{value: value, set: true, export: max(s.exportAll, s.variables[name].export)}
}

// export marks a variable as exported. It ignores a variable that the state does not have.
func (s *state) export(name string) {
	if v, found := s.variables[name]; found {
		v.export = exported
		s.variables[name] = v
	}
}

// environment returns the variables that a child process inherits.
func (s state) environment() map[string]string {
	env := map[string]string{}
	for name, v := range s.variables {
		if inChild := v.inherited(); inChild.set && !inChild.isArray {
			env[name] = inChild.value
		}
	}
	return env
}

// unexported returns the names of the variables that a child process certainly does not
// get.
func (s state) unexported() []string {
	var names []string
	for name, v := range s.variables {
		if !v.inherited().set {
			names = append(names, name)
		}
	}
	return names
}

// absolute resolves a path against the current directory. A path that starts with an
// undefined variable is assumed to be absolute.
func (s state) absolute(name string) string {
	if path.IsAbs(name) || strings.HasPrefix(name, Undefined) {
		return path.Clean(name)
	}
	return path.Join(s.dir, name)
}

// readFile returns the content of a file in a state, or Computed if the file is unknown.
func (c Container) readFile(s state, name string) string {
	name = s.absolute(name)
	if content, written := s.files[name]; written {
		return content
	}
	if name == "/etc/hostname" || name == "/proc/sys/kernel/hostname" {
		return c.Hostname + "\n"
	}
	if c.ReadFile != nil {
		if content, found := c.ReadFile(name); found {
			return content
		}
	}
	return Computed
}
