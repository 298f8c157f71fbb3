package recipe

// This file finds the plays and inventories with which a template is deployed.

import (
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// play is an entry of a playbook. The zero value is a play that was not found.
type play document

// testPath matches the files that only test a role.
var testPath = text.LazyRegexp(`(^|/)(molecule|tests?)/`)

func (r *Repository) findPlays() []play {
	var plays []play
	for _, playbook := range r.documentsWith("hosts:") {
		for _, entry := range playbook.list() {
			if entry.has("hosts") && !testPath().MatchString(playbook.file) {
				plays = append(plays, play{file: playbook.file, value: entry})
			}
		}
	}
	return plays
}

// playOf returns the nearest play that deploys a template.
func (r *Repository) playOf(t template) play {
	deploys := func(p play) bool {
		_, hasRole := p.roleEntry(t)
		return hasRole || slices.ContainsFunc(p.tasks(), func(task value) bool {
			return path.Base(module(task, "template").text("src")) == path.Base(t.file)
		})
	}
	found, _ := nearest(sliceutil.Filter(r.plays(), deploys), t.file, func(p play) string { return p.file })
	return found
}

// roleEntry returns the entry or task with which the play runs the whole role of a template.
func (p play) roleEntry(t template) (entry value, found bool) {
	role := path.Base(roleDirOf(t.file))
	isRole := func(name string) bool { return path.Base(name) == role || strings.HasSuffix(name, "."+role) }

	return sliceutil.Find(slices.Concat(p.list("roles"), p.tasks()), func(entry value) bool {
		for _, call := range []value{module(entry, "import_role"), module(entry, "include_role")} {
			if call.has("name") {
				return isRole(call.text("name")) && !call.has("tasks_from")
			}
		}
		return isRole(entry.text()) || isRole(entry.text("role"))
	})
}

func (p play) tasks() []value {
	return flattenBlocks(slices.Concat(p.list("pre_tasks"), p.list("tasks")))
}

// flattenBlocks returns the tasks, each followed by those in its block.
func flattenBlocks(tasks []value) []value {
	var all []value
	for _, task := range tasks {
		all = append(append(all, task), flattenBlocks(task.list("block"))...)
	}
	return all
}

// module returns the arguments of a task if it calls the named built-in module.
func module(task value, name string) value {
	if task.has(name) {
		return task.get(name)
	}
	return task.get("ansible.builtin." + name)
}

// identifier matches the name of a variable.
var identifier = text.LazyRegexp(`[A-Za-z_]\w*`)

// jinjaCode matches an expression or a statement.
var jinjaCode = text.LazyRegexp(`(?s)\{[{%].*?[%}]\}`)

// variablesSetFor returns the variables that a template needs and that the play or a set_fact task
// defines. The rendering playbook runs neither, so it must get them as extra variables. Ansible
// evaluates their expressions for each host. The user must supply the computed variables, which
// only running the tasks would yield.
func (r *Repository) variablesSetFor(t template, p play) (variables map[string]any, computed []string) {
	role := roleDirOf(t.file)
	definitions := r.factsSetBy(role, p)
	entry, _ := p.roleEntry(t)
	for _, scope := range []value{p.get("vars"), entry.get("vars")} {
		for _, name := range scope.keys() {
			definitions[name] = scope.get(name)
		}
	}

	// The template may use a variable through the role's defaults, or through another variable.
	pending := []string{string(r.read(t.file))}
	for _, name := range r.filesUnder(path.Join(role, "defaults")) {
		pending = append(pending, string(r.read(name)))

		// A default takes the place of a computed value.
		for _, defaults := range parseYAML(r.read(name)) {
			maps.DeleteFunc(definitions, func(name string, v value) bool { return v.node == nil && defaults.has(name) })
		}
	}

	variables = map[string]any{}
	for ; len(pending) > 0; pending = pending[1:] {
		code := strings.Join(jinjaCode().FindAllString(pending[0], -1), " ")
		for _, name := range identifier().FindAllString(code, -1) {
			definition, isDefined := definitions[name]
			if !isDefined {
				continue
			}
			delete(definitions, name)
			if definition.node == nil {
				computed = append(computed, name)
				continue
			}
			variables[name] = definition.export(name)

			encoded, _ := json.Marshal(variables[name]) // export returns only types that JSON has
			pending = append(pending, string(encoded))
		}
	}
	return variables, computed
}

// factsSetBy returns the variables that the set_fact tasks of a role and a play define. The value
// is missing if it depends on a condition, a loop or the order of several tasks.
func (r *Repository) factsSetBy(role string, p play) map[string]value {
	tasks := p.tasks()
	for _, name := range r.filesUnder(path.Join(role, "tasks")) {
		for _, file := range parseYAML(r.read(name)) {
			tasks = append(tasks, flattenBlocks(file.list())...)
		}
	}

	facts := map[string]value{}
	isSeen := map[string]bool{}
	for _, task := range tasks {
		isConditional := slices.ContainsFunc(task.keys(), func(key string) bool {
			return key == "when" || key == "loop" || key == "vars" || strings.HasPrefix(key, "with_")
		})
		arguments := module(task, "set_fact")
		for _, name := range arguments.keys() {
			facts[name] = arguments.get(name)
			isRecursive := slices.Contains(identifier().FindAllString(arguments.text(name), -1), name)
			if isConditional || isRecursive || isSeen[name] {
				facts[name] = value{}
			}
			isSeen[name] = true
		}
	}
	return facts
}

// export converts the value of the named variable to the types of JSON, without its secrets.
func (v value) export(name string) any {
	switch v.node.Kind {
	case yaml.MappingNode:
		fields := map[string]any{}
		for _, key := range v.keys() {
			fields[key] = v.get(key).export(name + "." + key)
		}
		return fields
	case yaml.SequenceNode:
		return sliceutil.Map(v.list(), func(item value) any { return item.export(name) })
	}

	shown := withoutSecret(name, v.text())
	if v.node.Tag != "!!str" && json.Valid([]byte(shown)) {
		return json.RawMessage(shown) // a number or a boolean
	}
	return shown
}

// inventory is a static inventory file.
type inventory struct {
	file   string
	groups []string
}

var (
	// inventoryPath matches paths such as hosts.ini, prod-inventory.yml and inventories/prod/kafka.yml.
	inventoryPath = text.LazyRegexp(`(hosts|inventory)[^/]*$|(^|/)inventor(y|ies)/|\.ini$`)
	// variablesPath matches the directories that hold no inventory for deployments.
	variablesPath = text.LazyRegexp(`(^|/)(group_vars|host_vars|roles|templates|tasks|molecule|tests?)/`)
	// iniGroup captures the name of a group in an inventory in INI format.
	iniGroup = text.LazyRegexp(`(?m)^\[([\w.-]+)(?::children)?\]`)
	// nodeGroup matches the names of the groups that probably consist of Kafka nodes.
	nodeGroup = text.LazyRegexp(`(?i)(kafka|kraft|broker|controller)s?([_-]?(node|server|host|cluster)s?)?$`)
)

func (r *Repository) findInventories() []inventory {
	var inventories []inventory
	for _, name := range r.names {
		hasFormat := isYAML(name) || path.Ext(name) == ".ini" || path.Ext(name) == ""
		if !hasFormat || !inventoryPath().MatchString(name) || variablesPath().MatchString(name) {
			continue
		}
		if groups := groupsOf(r.read(name)); len(groups) > 0 {
			inventories = append(inventories, inventory{file: name, groups: groups})
		}
	}
	return inventories
}

// groupsOf returns the names of the groups in an inventory in INI or YAML format.
func groupsOf(content []byte) []string {
	var groups []string
	for _, match := range iniGroup().FindAllSubmatch(content, -1) {
		groups = append(groups, string(match[1]))
	}

	for pending := parseYAML(content); len(pending) > 0; pending = pending[1:] {
		for _, name := range pending[0].keys() {
			group := pending[0].get(name)
			if group.has("hosts") || group.has("children") {
				groups = append(groups, name)
				pending = append(pending, group.get("children"))
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(groups)))
}

// inventoryFor returns the inventory with the nodes that a file configures, which may be the file
// itself. If there is none, it returns false and a placeholder.
func (r *Repository) inventoryFor(name string, p play) (hosts inventory, found bool) {
	if groups := groupsOf(r.read(name)); slices.ContainsFunc(groups, nodeGroup().MatchString) {
		return inventory{file: name, groups: groups}, true
	}

	targets := strings.FieldsFunc(p.pattern(), func(c rune) bool { return c == ':' || c == ',' })
	candidates := sliceutil.Filter(r.inventories(), func(candidate inventory) bool {
		return slices.ContainsFunc(candidate.groups, func(group string) bool {
			return nodeGroup().MatchString(group) || slices.Contains(targets, group)
		})
	})
	if hosts, found = nearest(candidates, name, func(i inventory) string { return i.file }); found {
		return hosts, true
	}
	return inventory{file: "INVENTORY"}, false
}

// pattern returns the hosts of the play, or "" if they depend on a variable.
func (p play) pattern() string {
	patterns := sliceutil.Map(append(p.list("hosts"), p.get("hosts")), func(v value) string { return v.text() })
	pattern := strings.Trim(strings.Join(patterns, ":"), ":")
	if strings.Contains(pattern, "{{") {
		return ""
	}
	return pattern
}

// patternFor returns the hosts of the inventory that get a template, which the play p deploys.
func (i inventory) patternFor(t template, p play) string {
	groups := sliceutil.Filter(i.groups, nodeGroup().MatchString)

	// A play for all nodes selects the template of each host with a condition.
	ownGroups := sliceutil.Filter(groups, func(group string) bool { return strings.Contains(group, t.processRole) })
	switch {
	case t.processRole != "" && len(ownGroups) > 0:
		return strings.Join(ownGroups, ":")
	case p.pattern() != "":
		return p.pattern()
	case len(groups) > 0:
		return strings.Join(groups, ":")
	}
	return "all"
}
