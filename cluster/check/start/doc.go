// Package start predicts what Kafka will do when nodes start, and decides whether a node
// may be started.
//
//	facts.Cluster ──► check.Run ──► Report ──► DecideStart ──► format, start, wait or refuse
//
// Kafka accepts many configurations with which it later fails or loses data. No single file
// shows such a problem, so the checks simulate the start of all given nodes. They follow the
// order in which Kafka itself meets problems:
//
//	each node      configuration, log directories, metadata log, listeners   the node exits
//	controllers    who can be elected leader, and with which log             no leader, or a stale one
//	brokers        authentication, registration, loading the logs            the broker waits or exits
//	partitions     who becomes leader, and which records it lacks            records are deleted
//
// lists.go has that order. Only a [check.Hazard] makes [DecideStart] block a node.
//
// The predicted behavior was observed on released Kafka versions, or read in the Kafka
// class that a comment names.
//
// # Files
//
// Most files have one subject: its rules, its checks and their fixes. These are the groups:
//
//	the decision       decide, default_directory; lists and waiting have the order and the guards
//	configuration      configuration, plugins, dynamic_config*, topic_configs, zookeeper_settings
//	connections        listener*, certificates, jaas, connection*, authorization, controller_login,
//	                   broker_authentication, join, quorum_lists, broker_voters
//	log directories    disk_access, formatting, format_advice, empty_disk, directory_coverage
//	whose disk it is   identity*, node_ids, log_origin, replaced, voter_directory_id
//	the metadata log   metadata_*, distribution, damaged_log, snapshot, only_copy
//	lost metadata      empty_log, only_voter, lost_logs, lost_history, recovery_advice
//	the election       election, no_leader, stale_leader, split_brain, quorum_state, early_observer,
//	                   voters_changed, voter_advice, voter_endpoints
//	loading replicas   load_logs, replicas, duplicate_replica, stray_replicas, unlisted_replicas,
//	                   topic_ids, leader_epochs, time_index
//	lost records       last_replica, last_leader, record_gap, stopped_replicas, copy_replicas,
//	                   lost_directory, restored_disk, tiered_*
package start
