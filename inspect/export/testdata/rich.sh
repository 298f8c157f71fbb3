#!/bin/sh
# Exported by kraftctl 1.0 from dir rm -rf / at offset 24, 2026-09-21T14:13:20.024Z
# Requires the Kafka 4.4 tools on the PATH. You can run this script again after a failure.
# Feature levels of the source cluster (set them when formatting or with kafka-features.sh): metadata.version=29
set -e
: "${BOOTSTRAP_SERVER:?must be host:port of a broker}"

# Topics
# skipped internal topic __consumer_offsets, which brokers create automatically; use --include-internal to create it
kafka-topics.sh --bootstrap-server "$BOOTSTRAP_SERVER" --create --if-not-exists --topic orders --replica-assignment 1:2,2:1 --config cleanup.policy=compact,delete --config retention.ms=-1
# cannot be recreated: the original IDs of the topics above, because Kafka assigns a new ID to every topic that it creates

# Configurations
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type brokers --entity-default --add-config log.cleaner.threads=2
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type brokers --entity-name 9 --add-config background.threads=12
# cannot be recreated: broker "10", ssl.keystore.password, because the value is secret; pass --show-secrets to include it
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type brokers --entity-name 10 --add-config background.threads=11
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type client-metrics --entity-name 'my sub' --add-config 'metrics=[a,b]'
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type groups --entity-name g --add-config consumer.session.timeout.ms=50000

# Quotas
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type users --entity-name alice --entity-type clients --entity-default --add-config producer_byte_rate=15000000000
kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type ips --entity-default --add-config connection_creation_rate=5

# SCRAM users
# cannot be recreated: user "alice", SCRAM-SHA-256, because kafka-configs.sh requires the password, which is not stored in the metadata
#   if you know the password, run: kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type users --entity-name alice --add-config 'SCRAM-SHA-256=[iterations=4096,password=…]'
# cannot be recreated: user "alice", SCRAM-SHA-512, because kafka-configs.sh requires the password, which is not stored in the metadata
#   if you know the password, run: kafka-configs.sh --bootstrap-server "$BOOTSTRAP_SERVER" --alter --entity-type users --entity-name alice --add-config 'SCRAM-SHA-512=[iterations=4096,password=…]'

# Delegation tokens
# cannot be recreated: delegation token "tok" of User:a, because Kafka cannot create a token with its original ID and HMAC

# ACLs
# Warning: if a resource has no ACL yet, check that no client or broker relies on allow.everyone.if.no.acl.found=true, because the first ACL locks them out.
kafka-acls.sh --bootstrap-server "$BOOTSTRAP_SERVER" --add --allow-principal User:alice --operation Read --operation Describe --topic ord --resource-pattern-type prefixed
