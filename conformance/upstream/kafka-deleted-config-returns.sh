#!/bin/sh
# Kafka 4.3.1: a deleted dynamic config takes effect again when the broker restarts.
#
# A broker's only dynamic config is deleted after the broker's latest metadata snapshot. You would expect a restart to
# change nothing, because the deletion is in the metadata log. However, the broker loads the value from the snapshot at
# startup, and keeps it after it has replayed the deletion. Here, a retention of one minute returns.
#
# Seen with one controller and one broker on Java 17.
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

configs() {
  $jvm kafka.admin.ConfigCommand --bootstrap-server localhost:19252 \
    --entity-type brokers --entity-name 2 "$@" 2>/dev/null
}
retention() { configs --describe --all | grep -o '^ *log.retention.ms=[a-z0-9]*' | tr -d ' '; }
snapshot_has_config() { grep -qs log.retention.ms broker/__cluster_metadata-0/0*.checkpoint; }

# By default, a broker writes a snapshot every hour. Shorten only the wait for the first snapshot.
cp broker.properties defaults
echo metadata.log.max.snapshot.interval.ms=2000 >> broker.properties
start controller
start broker
configs --alter --add-config log.retention.ms=60000 >/dev/null
await snapshot_has_config
stop broker
cp defaults broker.properties
start broker

echo "set: $(retention)" > seen
configs --alter --delete-config log.retention.ms >/dev/null
sleep 2
echo "deleted: $(retention)" >> seen
stop broker
start broker
echo "restarted: $(retention)" >> seen

cat seen
diff - seen <<'SEEN'
set: log.retention.ms=60000
deleted: log.retention.ms=null
restarted: log.retention.ms=60000
SEEN
