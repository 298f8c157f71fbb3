#!/bin/sh
# Exported by kraftctl from zk-migration/3.9.2/controller3000-stage4-finalised at offset 190, 2026-11-21T06:42:18.781Z
# Requires the Kafka 3.9 tools on the PATH. You can run this script again after a failure.
# Feature levels of the source cluster (set them when formatting or with kafka-features.sh): metadata.version=21
set -e
: "${BOOTSTRAP_SERVER:?must be host:port of a broker}"

# Topics
# skipped internal topic __transaction_state, which brokers create automatically; use --include-internal to create it
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic dual-a --replica-assignment 1,1 --config retention.ms=5000
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic final-a --replica-assignment 1,1
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic kraft-broker-a --replica-assignment 1,1
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic zk-a --replica-assignment 1,1,1 --config retention.ms=3600000
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic zk-b --replica-assignment 1,1,1,1,1 --config cleanup.policy=compact --config min.compaction.lag.ms=1000
# cannot be recreated: the original IDs of the topics above, because Kafka assigns a new ID to every topic that it creates

# Configurations
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type brokers --entity-default --add-config num.io.threads=3
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type brokers --entity-name 1 --add-config log.cleaner.threads=2

# Quotas
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type users --entity-name alice --entity-type clients --entity-name app --add-config request_percentage=20
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type ips --entity-name 127.0.0.9 --add-config connection_creation_rate=100
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type users --entity-default --add-config consumer_byte_rate=5000000
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type users --entity-name alice --add-config producer_byte_rate=1048576
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type users --entity-name dual --add-config producer_byte_rate=5

# SCRAM users
# cannot be recreated: user "alice", SCRAM-SHA-256, because kafka-configs.sh requires the password, which is not stored in the metadata
#   if you know the password, run: kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type users --entity-name alice --add-config 'SCRAM-SHA-256=[iterations=4096,password=…]'

# ACLs
# Warning: if a resource has no ACL yet, check that no client or broker relies on allow.everyone.if.no.acl.found=true, because the first ACL locks them out.
kafka-acls.sh --bootstrap-server "$BOOTSTRAP_SERVER" --add --allow-principal User:d --operation Read --topic dual
kafka-acls.sh --bootstrap-server "$BOOTSTRAP_SERVER" --add --allow-principal User:alice --operation Read --topic zk- --resource-pattern-type prefixed
kafka-acls.sh --bootstrap-server "$BOOTSTRAP_SERVER" --add --allow-principal User:bob --operation All --group g
kafka-acls.sh --bootstrap-server "$BOOTSTRAP_SERVER" --add --deny-principal User:carol --deny-host 10.0.0.1 --operation Alter --cluster
# 1 SCRAM credential, because kafka-configs.sh requires the password, which is not stored in the metadata
# 5 topic IDs, because Kafka assigns a new ID to every topic that it creates
