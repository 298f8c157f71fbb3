// Package source determines what a command-line argument refers to, and opens it, so that all
// commands interpret the same argument in the same way.
//
// An address is recognized by its scheme; see [IsCluster], [IsHost] and [IsKubernetes].
// Anything else is a path, which is recognized by its content.
//
// A command does not test what an argument is. It declares its [Needs], from which a [Resolver]
// completes the arguments, and a [Requirement] if it accepts only some of their forms.
//
// An [Opener] reads local files, and keeps everything that has been opened. It passes each address
// to [Kafka], [SSH] or [Kubernetes], which hold the flags and the state for their scheme, and use
// neither the Opener nor each other. A command uses an Opener in one of these ways:
//
//   - [Open] accepts any combination of arguments, and returns a [Set] for package collect.
//   - [Opener.OpenTargets] opens the metadata logs in the arguments, for a command that reads
//     their records.
//   - [Opener.ReadConfig] reads a node's configuration file with the permissions of its user.
//   - [Opener.OpenCluster] finds a running cluster, and [Kafka.Connect] returns a client for it.
//
// # Files
//
//   - What an argument is: address, path, node_id, requirement; mismatch describes a wrong one.
//   - The [Resolver]: needs, resolve*, names, defaults, saved, redundant, config_args, completion.
//   - The [Opener]: opener; cluster, hosts and volumes dispatch addresses; advice repeats them in commands.
//   - [Kafka]: kafka, client_settings, cluster_log.
//   - [SSH]: ssh.
//   - [Kubernetes]: kubernetes, namespace, pods, port_forward.
//   - A [Target]: target*, storage, backup, log_selection, groups; searched describes its scope.
//   - A [Point] in a log: point, time, locator*, extent.
//   - A [Set]: set, open and open_*.
//   - The nodes on this machine: config_file, environment, process, jvm, in_use, server_log, rotated_logs.
//
// The packages below source do the work for one kind of argument. Package transport runs kraftctl
// on another machine, and kube reaches pods. Package kafkaversion detects which version of Kafka
// the arguments are for.
package source
