#!/bin/sh
# Kafka 4.3.1: the metadata log records a controlled shutdown only if the broker leads a partition.
#
# You would expect every clean stop to set inControlledShutdown in a BrokerRegistrationChangeRecord. A broker that is
# only a follower is fenced without that record, although it requested a controlled shutdown. A tool that reads the
# metadata log therefore cannot conclude from a missing record that the broker crashed.
#
# Seen with one controller and two brokers on Java 17.
# Requires java, mvn, Maven Central and ports 19211 to 19213. Exit status 0 means that the behavior is unchanged.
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
controller.quorum.voters=1@localhost:19211
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
CONF
  $jvm kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$1.properties" >/dev/null 2>&1
}
configure controller controller 1 CONTROLLER://localhost:19211
configure leader broker 2 PLAINTEXT://localhost:19212
configure follower broker 3 PLAINTEXT://localhost:19213

# Prints the controller's metadata log.
dump() {
  $jvm org.apache.kafka.tools.DumpLogSegments --cluster-metadata-decoder \
    --files controller/__cluster_metadata-0/00000000000000000000.log 2>/dev/null
}

start controller
start leader
start follower
$jvm org.apache.kafka.tools.TopicCommand --bootstrap-server localhost:19212 \
  --create --topic orders --replica-assignment 2:3 >/dev/null 2>&1
stop follower
stop leader

# report NAME ID
report() {
  requested=$(grep -c 'Beginning controlled shutdown' "$1.log" || true)
  recorded=$(dump | grep "\"brokerId\":$2," | grep -c '"inControlledShutdown":1' || true)
  echo "$1: controlled shutdowns requested: $requested, recorded: $recorded"
}
{ report follower 3; report leader 2; } | tee seen
diff - seen <<'SEEN'
follower: controlled shutdowns requested: 1, recorded: 0
leader: controlled shutdowns requested: 1, recorded: 1
SEEN
