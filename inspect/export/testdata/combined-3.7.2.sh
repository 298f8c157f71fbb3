#!/bin/sh
# Exported by kraftctl from combined-1node/3.7.2/node1 at offset 621, 2026-11-21T06:33:18.440Z
# Requires the Kafka 3.7 tools on the PATH. You can run this script again after a failure.
# Feature levels of the source cluster (set them when formatting or with kafka-features.sh): metadata.version=19
set -e
: "${BOOTSTRAP_SERVER:?must be host:port of a broker}"

# Topics
# skipped internal topic __consumer_offsets, which brokers create automatically; use --include-internal to create it
# skipped internal topic __transaction_state, which brokers create automatically; use --include-internal to create it
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic a --replica-assignment 1
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic after-kill --replica-assignment 1,1
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic after-restart-1 --replica-assignment 1,1,1
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic big-partitions --replica-assignment 1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic both --replica-assignment 1 --config cleanup.policy=compact,delete --config compression.type=zstd
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic compacted --replica-assignment 1,1,1 --config cleanup.policy=compact --config min.cleanable.dirty.ratio=0.25
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic nonsense-bytes --replica-assignment 1 --config flush.messages=1000 --config message.timestamp.type=LogAppendTime --config retention.bytes=-1
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic orders.v1 --replica-assignment 1,1,1,1,1,1,1,1,1 --config min.insync.replicas=1
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic payments_eu-west --replica-assignment 1,1,1,1 --config max.message.bytes=2000000
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic plain-0 --replica-assignment 1,1,1,1,1
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic plain-1 --replica-assignment 1,1 --config cleanup.policy=delete
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic plain-2 --replica-assignment 1,1,1 --config max.message.bytes=123456
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic plain-3 --replica-assignment 1,1,1,1
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic plain-4 --replica-assignment 1
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic plain-5 --replica-assignment 1,1
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic plain-6 --replica-assignment 1,1,1
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic plain-7 --replica-assignment 1,1,1,1
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic recreated --replica-assignment 1,1
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic retention-short --replica-assignment 1,1 --config retention.ms=60000 --config segment.bytes=1048576
# cannot be recreated: the original IDs of the topics above, because Kafka assigns a new ID to every topic that it creates

# Configurations
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type brokers --entity-default --add-config max.connections.per.ip=1000,num.io.threads=3
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type brokers --entity-name 1 --add-config log.cleaner.threads=2
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type client-metrics --entity-name sub-1 --add-config 'interval.ms=60000,match=[client_id=.*],metrics=[org.apache.kafka.producer.,org.apache.kafka.consumer.]'

# Quotas
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type clients --entity-default --add-config request_percentage=50
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type users --entity-default --entity-type clients --entity-default --add-config producer_byte_rate=99
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type users --entity-name bob --entity-type clients --entity-default --add-config controller_mutation_rate=3.75
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type users --entity-name alice --entity-type clients --entity-name app-1 --add-config request_percentage=12.5
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type clients --entity-name app-2 --add-config producer_byte_rate=1024
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type ips --entity-name 127.0.0.9 --add-config connection_creation_rate=100
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type ips --entity-default --add-config connection_creation_rate=1000
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type users --entity-default --add-config consumer_byte_rate=5000000
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type users --entity-name alice --add-config producer_byte_rate=1048576
# Java misreads non-ASCII names unless the locale uses UTF-8 (on macOS, use en_US.UTF-8).
export LC_ALL=C.UTF-8
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type users --entity-name 'mällory' --add-config producer_byte_rate=7

# SCRAM users
# cannot be recreated: user "alice", SCRAM-SHA-256, because kafka-configs.sh requires the password, which is not stored in the metadata
#   if you know the password, run: kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type users --entity-name alice --add-config 'SCRAM-SHA-256=[iterations=4096,password=…]'
# cannot be recreated: user "alice", SCRAM-SHA-512, because kafka-configs.sh requires the password, which is not stored in the metadata
#   if you know the password, run: kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type users --entity-name alice --add-config 'SCRAM-SHA-512=[iterations=8192,password=…]'

# ACLs
# Warning: if a resource has no ACL yet, check that no client or broker relies on allow.everyone.if.no.acl.found=true, because the first ACL locks them out.
kafka-acls.sh --bootstrap-server "$BOOTSTRAP_SERVER" --add --allow-principal 'User:*' --allow-host 127.0.0.1 --operation Describe --topic '*'
kafka-acls.sh --bootstrap-server "$BOOTSTRAP_SERVER" --add --allow-principal User:alice --operation Read --topic plain- --resource-pattern-type prefixed
kafka-acls.sh --bootstrap-server "$BOOTSTRAP_SERVER" --add --deny-principal User:carol --deny-host 10.0.0.1 --operation Alter --cluster
kafka-acls.sh --bootstrap-server "$BOOTSTRAP_SERVER" --add --allow-principal User:alice --operation Write --transactional-id tx- --resource-pattern-type prefixed
kafka-acls.sh --bootstrap-server "$BOOTSTRAP_SERVER" --add --allow-principal User:bob --operation CreateTokens --user-principal alice
# 2 SCRAM credentials, because kafka-configs.sh requires the password, which is not stored in the metadata
# 19 topic IDs, because Kafka assigns a new ID to every topic that it creates
