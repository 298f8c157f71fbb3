#!/bin/sh
# Kafka 4.3.1: a starting broker can apply retention before its current dynamic configs.
#
# A broker's retention is raised from one second to unlimited after the broker's latest metadata snapshot. You would expect
# a restart to keep all records. However, the broker schedules its first retention check while it still has the value from
# the snapshot, and only log.initial.task.delay.ms gives it time to apply the current value. Here, the records survive
# the default of 30 seconds, but not a delay of 0.
#
# Seen with one controller and one broker on Java 17. With 4,000 partitions on two busy cores, the broker applied the
# current value after 4 seconds. The result is a race, so the script tries five times.
# Requires java, mvn, Maven Central and ports 19251 and 19252. Exit status 0 means that the behavior is unchanged.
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
controller.quorum.voters=1@localhost:19251
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
CONF
  $jvm kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$1.properties" >/dev/null 2>&1
}
configure controller controller 1 CONTROLLER://localhost:19251
configure broker broker 2 PLAINTEXT://localhost:19252

tool() {
  class=$1
  shift
  $jvm "$class" --bootstrap-server localhost:19252 "$@" 2>/dev/null
}
set_retention() {
  tool kafka.admin.ConfigCommand --entity-type brokers --entity-name 2 --alter --add-config "log.retention.ms=$1" >/dev/null
}
start_offset() { tool org.apache.kafka.tools.GetOffsetShell --topic orders --time earliest; }
snapshot_has_config() { grep -qs log.retention.ms broker/__cluster_metadata-0/0*.checkpoint; }

# restart [LINE...]: restarts the broker with additional lines in its configuration.
restart() {
  stop broker
  { cat defaults; printf '%s\n' "$@"; } > broker.properties
  start broker
}

# By default, a broker writes a snapshot every hour. Shorten only the wait for the first snapshot.
cp broker.properties defaults
echo metadata.log.max.snapshot.interval.ms=2000 >> broker.properties
start controller
start broker
set_retention 1000
await snapshot_has_config
restart

set_retention -1
tool org.apache.kafka.tools.TopicCommand --create --topic orders >/dev/null
seq 20 | tool org.apache.kafka.tools.ConsoleProducer --topic orders
restart
sleep 35
echo "start offset with the default delay: $(start_offset)" > seen

for _ in 1 2 3 4 5; do
  restart log.initial.task.delay.ms=0 log.retention.check.interval.ms=10
  [ "$(start_offset)" = orders:0:0 ] || break
done
echo "start offset without a delay: $(start_offset)" >> seen

cat seen
diff - seen <<'SEEN'
start offset with the default delay: orders:0:0
start offset without a delay: orders:0:20
SEEN
