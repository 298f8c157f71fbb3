#!/bin/sh
# Kafka 4.3.1: a broker that fetches its metadata log again can mark valid replicas as stray and serve them empty.
#
# A broker has its replicas but no metadata log, as after the replacement of its metadata disk, and starts before the
# controller. You would expect it to catch up with the controller before it decides which replicas it owns. It decides
# as soon as it has loaded the leader's snapshot, so a replica that is newer than that snapshot is renamed to *-stray
# and created again. This is a race, so the script makes up to three attempts.
#
# Seen with one controller and one broker on Java 17.
# Requires java, mvn, Maven Central and ports 19261 and 19262. Exit status 0 means that the behavior is unchanged.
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
controller.quorum.voters=1@localhost:19261
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
CONF
  $jvm kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$1.properties" >/dev/null 2>&1
}
configure controller controller 1 CONTROLLER://localhost:19261
configure broker broker 2 PLAINTEXT://localhost:19262

tool() {
  class=$1
  shift
  $jvm "org.apache.kafka.tools.$class" --bootstrap-server localhost:19262 "$@" 2>/dev/null
}
fill() {
  tool TopicCommand --create --topic "$1" --partitions 1 --replication-factor 1 >/dev/null
  seq 100 | tool ConsoleProducer --topic "$1" >/dev/null
}
snapshot_has_topic() { grep -qs before-snapshot controller/__cluster_metadata-0/0*.checkpoint; }
has_stray() { find broker -name '*-stray' | grep -q .; }

# By default, a controller writes a snapshot every hour. Shorten only the wait for the first snapshot.
cp controller.properties defaults
echo metadata.log.max.snapshot.interval.ms=2000 >> controller.properties
start controller
start broker
fill before-snapshot
await snapshot_has_topic
stop controller
cp defaults controller.properties
start controller
fill after-snapshot

for _ in 1 2 3; do
  stop broker
  stop controller
  rm -r broker/__cluster_metadata-0
  launch broker
  await grep -q 'Waiting for the controller to acknowledge' broker.log
  start controller
  ready broker
  if has_stray; then break; fi
done

{
  find broker -name '*-stray' | sed 's/\..*-stray$/ is stray/'
  tool GetOffsetShell | sort
} | tee seen
diff - seen <<'SEEN'
broker/after-snapshot-0 is stray
after-snapshot:0:0
before-snapshot:0:100
SEEN
