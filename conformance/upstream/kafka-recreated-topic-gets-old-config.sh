#!/bin/sh
# Kafka 4.3.1: after a restart, a recreated topic has the configs of the deleted topic with the same name.
#
# A topic with a retention of one minute is deleted, and created again without configs. You would expect the new topic
# to keep the default retention, because deleting a topic deletes its configs. However, a broker that replays all three
# changes at startup, before its next snapshot, gives the new topic the old value.
#
# Seen with one controller and one broker on Java 17.
# Requires java, mvn, Maven Central and ports 19253 and 19254. Exit status 0 means that the behavior is unchanged.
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
controller.quorum.voters=1@localhost:19253
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
CONF
  $jvm kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$1.properties" >/dev/null 2>&1
}
configure controller controller 1 CONTROLLER://localhost:19253
configure broker broker 2 PLAINTEXT://localhost:19254

topics() {
  $jvm org.apache.kafka.tools.TopicCommand --bootstrap-server localhost:19254 --topic orders "$@" >/dev/null 2>&1
}
retention() {
  $jvm kafka.admin.ConfigCommand --bootstrap-server localhost:19254 --topic orders --describe --all 2>/dev/null |
    grep -o '^ *retention.ms=[a-z0-9]*' | tr -d ' '
}

start controller
start broker
topics --create --config retention.ms=60000
echo "created: $(retention)" > seen
topics --delete
await topics --create
echo "recreated: $(retention)" >> seen
stop broker
start broker
echo "restarted: $(retention)" >> seen

cat seen
diff - seen <<'SEEN'
created: retention.ms=60000
recreated: retention.ms=604800000
restarted: retention.ms=60000
SEEN
