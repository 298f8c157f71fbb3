#!/bin/sh
# Kafka 4.3.1: a broker that is rejected as a duplicate takes the partitions of the registered broker offline.
#
# A second broker starts with the node.id of a running broker and its own empty directory. The controller rejects it
# with DUPLICATE_BROKER_REGISTRATION, so you would expect it to have no effect on the cluster. However, it creates the
# replicas of that node ID and assigns them to its own directory, and the controller accepts the assignment. The
# registered broker does not have that directory, so a partition with one replica loses its leader.
#
# Seen with one controller and two brokers on Java 17.
# Requires java, mvn, Maven Central and ports 19201 to 19203. Exit status 0 means that the behavior is unchanged.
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
      <groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.3.1</version>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId><artifactId>kafka-tools</artifactId><version>4.3.1</version>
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
ready() { await grep -q 'Kafka Server started' "$1.log"; }
start() { launch "$1"; ready "$1"; }
stop() {
  kill "$(cat "$1.pid")"
  wait "$(cat "$1.pid")" || true
  rm "$1.pid"
}

# configure NAME ROLE ID LISTENER: writes a node's configuration and formats its directory.
configure() {
  cat > "$1.properties" <<CONF
process.roles=$2
node.id=$3
listeners=$4
log.dirs=$work/$1
controller.quorum.voters=1@localhost:19201
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
CONF
  $jvm kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$1.properties" >/dev/null 2>&1
}
configure controller controller 1 CONTROLLER://localhost:19201
configure original broker 2 PLAINTEXT://localhost:19202
configure duplicate broker 2 PLAINTEXT://localhost:19203

# Prints the controller's metadata log.
dump() {
  $jvm org.apache.kafka.tools.DumpLogSegments --cluster-metadata-decoder \
    --files controller/__cluster_metadata-0/00000000000000000000.log 2>/dev/null
}
topics() {
  $jvm org.apache.kafka.tools.TopicCommand --bootstrap-server localhost:19202 --topic orders "$@" 2>/dev/null
}
leader() { topics --describe | grep -o 'Leader: [a-z0-9]*'; }
directory=$(sed -n 's/^directory.id=//p' duplicate/meta.properties)
assigned() { dump | grep PARTITION_CHANGE_RECORD | grep -q -e "$directory"; }

start controller
start original
topics --create --partitions 1 --replication-factor 1 >/dev/null
echo "before: $(leader)" > seen

launch duplicate
await grep -q DUPLICATE_BROKER_REGISTRATION duplicate.log
await assigned
sleep 3
{
  echo "registrations of the duplicate's directory: $(dump | grep REGISTER_BROKER_RECORD | grep -c -e "$directory")"
  echo "after the assignment: $(leader)"
} >> seen
stop duplicate
sleep 15
echo "15 s after the duplicate stopped: $(leader)" >> seen
stop original
start original
sleep 5
echo "after a restart of the registered broker: $(leader)" >> seen

cat seen
diff - seen <<'SEEN'
before: Leader: 2
registrations of the duplicate's directory: 0
after the assignment: Leader: none
15 s after the duplicate stopped: Leader: none
after a restart of the registered broker: Leader: 2
SEEN
