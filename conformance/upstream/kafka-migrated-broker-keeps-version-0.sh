#!/bin/sh
# Kafka 3.9.2: a broker keeps version=0 and broker.id in meta.properties after a finalized ZooKeeper migration.
#
# ZooKeeper mode writes version 0 of this file, and KRaft mode formats directories with version 1 and node.id. You would
# expect the migration to convert the file. It is unchanged even after the migration is finalized, ZooKeeper is stopped
# and the broker has restarted. Version 0 therefore does not show that a broker still runs in ZooKeeper mode.
#
# Seen with one controller and one broker on Java 17.
# Requires java, mvn, Maven Central and ports 19231 to 19233. Exit status 0 means that the behavior is unchanged.
set -eu
work=$(mktemp -d)
trap 'kill -9 $(cat "$work"/*.pid 2>/dev/null) 2>/dev/null || true; wait; rm -rf "$work"' EXIT
trap 'exit 1' INT TERM
cd "$work"
cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>3.9.2</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version>
    </dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib
jvm='java -Xmx512m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp lib/*:.'

# await COMMAND...: repeats a command until it succeeds, at most 120 times.
await() {
  for _ in $(seq 120); do
    if "$@"; then return; fi
    sleep 1
  done
  echo "timed out: $*" >&2
  exit 1
}
launch() {
  : > "$1.log"
  $jvm kafka.Kafka "$1.properties" >>"$1.log" 2>&1 &
  echo $! > "$1.pid"
}
ready() { await grep -qE 'Kafka Server started|KafkaServer id=.* started' "$1.log"; }
start() { launch "$1"; ready "$1"; }
stop() {
  kill "$(cat "$1.pid")"
  wait "$(cat "$1.pid")" || true
  rm "$1.pid"
}

# Prints the controller's metadata log.
dump() {
  $jvm kafka.tools.DumpLogSegments --cluster-metadata-decoder \
    --files controller/__cluster_metadata-0/00000000000000000000.log 2>/dev/null
}
migration_state_is() { dump | grep -q "\"zkMigrationState\":$1"; }

zookeeper='zookeeper.connect=localhost:19233'
migration="$zookeeper
zookeeper.metadata.migration.enable=true"
quorum='controller.quorum.voters=1@localhost:19231
controller.listener.names=CONTROLLER'
common='listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
inter.broker.listener.name=PLAINTEXT'

# Each function writes a node's configuration, with its arguments as additional lines.
broker() {
  printf '%s\n' "$common" listeners=PLAINTEXT://localhost:19232 "log.dirs=$work/broker" "$@" > broker.properties
}
controller() {
  printf '%s\n' "$common" "$quorum" process.roles=controller node.id=1 listeners=CONTROLLER://localhost:19231 \
    "log.dirs=$work/controller" "$@" > controller.properties
}

printf '%s\n' "dataDir=$work/zookeeper" clientPortAddress=localhost clientPort=19233 admin.enableServer=false > zoo.cfg
$jvm org.apache.zookeeper.server.ZooKeeperServerMain zoo.cfg >zookeeper.log 2>&1 &
echo $! > zookeeper.pid
broker broker.id=2 "$zookeeper"
start broker
stop broker

# Copy the metadata to the controller. State 1 is MIGRATION.
controller "$migration"
cluster=$(sed -n 's/^cluster.id=//p' broker/meta.properties)
$jvm kafka.tools.StorageTool format --cluster-id="$cluster" -c controller.properties >/dev/null 2>&1
start controller
broker broker.id=2 inter.broker.protocol.version=3.9 "$migration" "$quorum"
start broker
await migration_state_is 1

# Move the broker to KRaft mode.
stop broker
broker process.roles=broker node.id=2 "$quorum"
start broker

# Finalize the migration. State 3 is POST_MIGRATION.
stop controller
stop zookeeper
controller
start controller
await migration_state_is 3
stop broker
start broker

for node in broker controller; do
  echo "$node: $(grep -E '^(version|broker.id|node.id)=' $node/meta.properties | sort | paste -s -d ' ' -)"
done | tee seen
diff - seen <<'SEEN'
broker: broker.id=2 version=0
controller: node.id=1 version=1
SEEN
