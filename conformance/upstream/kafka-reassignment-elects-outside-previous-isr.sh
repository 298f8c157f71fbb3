#!/bin/sh
# Kafka 3.9.2: a reassignment elects a leader that was in no earlier ISR, although no records are lost.
#
# A partition moves from broker 2 to broker 3. You would expect one metadata record that adds broker 3 to the ISR, and
# a later record that makes it the leader. Kafka writes both changes in one PartitionChangeRecord, so the ISR goes
# directly from [2] to [3]. A tool that compares each new leader with the previous ISR reports an unclean election.
#
# Seen with one controller and two brokers on Java 17.
# Requires java, mvn, Maven Central and ports 19221 to 19223. Exit status 0 means that the behavior is unchanged.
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
      <groupId>org.apache.kafka</groupId><artifactId>kafka-tools</artifactId><version>3.9.2</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version>
    </dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib
rm lib/slf4j-reload4j-*.jar # leaves slf4j-simple, which needs no configuration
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
controller.quorum.voters=1@localhost:19221
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
CONF
  $jvm kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$1.properties" >/dev/null 2>&1
}
configure controller controller 1 CONTROLLER://localhost:19221
configure source broker 2 PLAINTEXT://localhost:19222
configure target broker 3 PLAINTEXT://localhost:19223

# Prints the controller's metadata log.
dump() {
  $jvm kafka.tools.DumpLogSegments --cluster-metadata-decoder \
    --files controller/__cluster_metadata-0/00000000000000000000.log 2>/dev/null
}
completed() { dump | grep PARTITION_CHANGE_RECORD | grep -q '"leader":3'; }

start controller
start source
start target
$jvm org.apache.kafka.tools.TopicCommand --bootstrap-server localhost:19222 \
  --create --topic orders --replica-assignment 2 >/dev/null 2>&1
echo '{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[3]}]}' > move.json
$jvm org.apache.kafka.tools.reassign.ReassignPartitionsCommand --bootstrap-server localhost:19222 \
  --execute --reassignment-json-file move.json >/dev/null 2>&1
await completed

# One line for each record that sets the ISR or the leader.
dump | grep -E 'PARTITION_(CHANGE_)?RECORD' | grep -E '"(isr|leader)":' | while read -r record; do
  echo "$record" | grep -oE 'PARTITION_[A-Z_]*|"isr":\[[0-9,]*\]|"leader":[0-9]+' | paste -s -d ' ' -
done | tee seen
diff - seen <<'SEEN'
PARTITION_RECORD "isr":[2] "leader":2
PARTITION_CHANGE_RECORD "isr":[3] "leader":3
SEEN
