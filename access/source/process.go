package source

import (
	"cmp"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// ProcDir is the directory in which Linux describes the running processes.
const ProcDir = "/proc"

// rootUID is the ID of the superuser.
const rootUID = 0

// Process is a Kafka server process on this machine. Any user can start a process that
// only looks like one, so the files that it names must be read with the permissions of User.
type Process struct {
	User       fsx.User
	ConfigFile string
	Overrides  []config.Property
	Env        map[string]string // contains secrets

	procDir          string            // for example /proc/123
	workingDir       string            // empty if it is unknown
	systemProperties map[string]string // contains secrets

	// LogFile is the server log, and ClientsJar is the kafka-clients JAR on the class
	// path. Each is empty if it is unknown.
	LogFile    string
	ClientsJar string
}

// findProcesses returns the Kafka processes in procDir, such as [ProcDir]. They are sorted
// by user ID, so that system accounts take precedence over personal ones.
func findProcesses(procDir string) []*Process {
	var processes []*Process
	for dir, args := range commandLines(procDir) {
		if process := readProcess(dir, args); process != nil {
			processes = append(processes, process)
		}
	}
	slices.SortStableFunc(processes, func(a, b *Process) int { return cmp.Compare(a.User.UID, b.User.UID) })
	return processes
}

// commandLines yields the directory and the arguments of each process in procDir. There is at least
// one argument, which may be empty.
func commandLines(procDir string) iter.Seq2[string, []string] {
	return func(yield func(string, []string) bool) {
		entries, _ := fsx.OS{}.ReadDir(procDir) // it exists only on Linux
		for _, entry := range entries {
			if _, err := strconv.Atoi(entry.Name()); err != nil {
				continue // not a process ID
			}
			dir := filepath.Join(procDir, entry.Name())
			commandLine, err := fsx.OS{}.ReadFile(filepath.Join(dir, "cmdline"))
			if err != nil {
				continue // the process has exited
			}
			if !yield(dir, strings.Split(strings.TrimRight(string(commandLine), "\x00"), "\x00")) {
				return
			}
		}
	}
}

// findProcessOf returns a Kafka process that uses a configuration file and may write to dir, or nil.
func findProcessOf(configFile, dir string) *Process {
	info, err := os.Stat(dir)
	if err != nil {
		return nil
	}

	for _, process := range findProcesses(ProcDir) {
		if process.User.CanModify(info) && process.uses(configFile) {
			return process
		}
	}
	return nil
}

// JVM returns how the process was started. Its files will be read with readFile and readDir.
func (p *Process) JVM(readFile func(string) ([]byte, error), readDir func(string) ([]fs.DirEntry, error)) config.JVM {
	return config.JVM{
		Properties: p.systemProperties,
		Dir:        p.workingDir,
		Env:        p.lookupEnv,
		UID:        p.User.UID,
		ReadFile:   readFile,
		ReadDir:    readDir,
	}
}

func (p *Process) lookupEnv(name string) (string, bool) {
	value, ok := p.Env[name]
	return value, ok
}

func (p *Process) uses(configFile string) bool {
	return fsx.Same(fsx.OS{}, p.ConfigFile, configFile)
}

// readProcess returns the Kafka process whose directory in /proc is procDir. It returns
// nil unless args have the form "java [OPTION]... kafka.Kafka FILE [--override
// KEY=VALUE]...".
func readProcess(procDir string, args []string) *Process {
	mainClassIndex := slices.Index(args, "kafka.Kafka")
	if mainClassIndex < 0 {
		return nil
	}
	jvmArgs := args[:mainClassIndex]
	kafkaArgs := args[mainClassIndex+1:]
	if len(kafkaArgs) == 0 {
		return nil
	}

	user := readProcessUser(procDir)
	if user.UID == unknownID || !mayBeJava(procDir, user) {
		return nil
	}

	workingDir, _ := os.Readlink(filepath.Join(procDir, "cwd")) // hidden for other users
	env := readProcessEnv(procDir)

	// The JVM puts the options in these variables before those on its command line.
	implicitOptions := strings.Fields(env["JAVA_TOOL_OPTIONS"] + " " + env["JDK_JAVA_OPTIONS"])
	return &Process{
		User:             user,
		ConfigFile:       resolvePath(workingDir, kafkaArgs[0]),
		Overrides:        parseOverrides(kafkaArgs[1:]),
		Env:              env,
		procDir:          procDir,
		workingDir:       workingDir,
		systemProperties: parseSystemProperties(slices.Concat(implicitOptions, jvmArgs)),
		LogFile:          findProcessLog(procDir, workingDir, jvmArgs),
		ClientsJar:       findClientsJar(workingDir, jvmArgs),
	}
}

// resolvePath interprets name as a process with the given working directory does.
func resolvePath(workingDir, name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(workingDir, name)
}

// findProcessLog returns the server log in kafka.logs.dir, or else the file to which the
// process's standard output is redirected. It returns "" if there is neither.
func findProcessLog(procDir, workingDir string, jvmArgs []string) string {
	logPath := ""
	if stdout, err := os.Readlink(filepath.Join(procDir, "fd", "1")); err == nil && isRegularFile(stdout) {
		logPath = stdout
	}
	for _, arg := range jvmArgs {
		dir, ok := strings.CutPrefix(arg, "-Dkafka.logs.dir=")
		if !ok {
			continue
		}
		if name := filepath.Join(resolvePath(workingDir, dir), serverLogName); isRegularFile(name) {
			logPath = name
		}
	}
	return logPath
}

// findClientsJar returns the last kafka-clients JAR that jvmArgs name, or "".
func findClientsJar(workingDir string, jvmArgs []string) string {
	clientsJar := ""
	for _, arg := range jvmArgs {
		for _, jar := range filepath.SplitList(arg) {
			if strings.HasPrefix(filepath.Base(jar), "kafka-clients-") {
				clientsJar = resolvePath(workingDir, jar)
			}
		}
	}
	return clientsJar
}

// mayBeJava reports whether a process may be a JVM. It excludes programs such as sudo,
// which run as root with arguments that another user has chosen.
func mayBeJava(procDir string, user fsx.User) bool {
	isJava, err := runsJava(procDir)
	if err != nil {
		// The link is hidden for other users. If kraftctl is root, it would read files with
		// root's permissions for a root process, so such a process must be verified.
		isRootInspectingRoot := user.UID == rootUID && os.Geteuid() == rootUID
		return !isRootInspectingRoot
	}
	return isJava
}

// runsJava reports whether the program of a process is the java launcher, under whatever name it was started.
func runsJava(procDir string) (bool, error) {
	program, err := os.Readlink(filepath.Join(procDir, "exe"))
	return strings.HasPrefix(filepath.Base(program), "java"), err
}

// parseOverrides returns the settings in "--override KEY=VALUE" and "--override=KEY=VALUE" arguments.
func parseOverrides(args []string) []config.Property {
	var overrides []config.Property
	for i, arg := range args {
		setting, isAttached := strings.CutPrefix(arg, "--override=")
		isOverride := isAttached || i > 0 && args[i-1] == "--override"
		if key, value, ok := strings.Cut(setting, "="); ok && isOverride {
			overrides = append(overrides, config.Property{Key: key, Value: value})
		}
	}
	return overrides
}

// readProcessEnv returns the environment of a process, which is empty if it cannot be read.
func readProcessEnv(procDir string) map[string]string {
	env := map[string]string{}
	data, _ := fsx.OS{}.ReadFile(filepath.Join(procDir, "environ")) // hidden for other users
	for variable := range strings.SplitSeq(string(data), "\x00") {
		if key, value, ok := strings.Cut(variable, "="); ok {
			env[key] = value
		}
	}
	return env
}

// unknownID stands for a user or group ID that could not be read.
const unknownID = -1

// readProcessUser returns the real user of a process. Its UID is unknownID if the process
// has exited. The owner of procDir is not reliable, because it is root for some processes.
func readProcessUser(procDir string) fsx.User {
	user := fsx.User{UID: unknownID, GID: unknownID}
	status, _ := fsx.OS{}.ReadFile(filepath.Join(procDir, "status")) // fails after an exit

	// The lines look like "Uid: 1000 1000 1000 1000", where the real ID comes first.
	for line := range strings.Lines(string(status)) {
		name, values, _ := strings.Cut(line, ":")
		var ids []int
		for field := range strings.FieldsSeq(values) {
			if id, err := strconv.Atoi(field); err == nil {
				ids = append(ids, id)
			}
		}
		if len(ids) == 0 {
			continue
		}

		switch name {
		case "Uid":
			user.UID = ids[0]
		case "Gid":
			user.GID = ids[0]
		case "Groups":
			user.Groups = ids
		}
	}
	return user
}

func isRegularFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}
