#!/bin/sh
# Kafka 4.3.1: a broker that was stopped and then unregistered remains an eligible leader replica (ELR).
#
# An unregistered broker cannot be elected, so you would expect the controller to remove it from each partition's ELR
# (KIP-966). The partition keeps listing it. A tool that names the possible leaders must check the registrations too.
#
# Seen with two brokers on Java 17.
# Requires java, mvn, Maven Central and ports 19271 to 19273. Exit status 0 means that the behavior is unchanged.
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

# configure NAME ROLE ID LISTENER LOG_DIRS: writes a node's configuration, formats it and launches it.
configure() {
  cat > "$1.properties" <<CONF
process.roles=$2
node.id=$3
listeners=$4
log.dirs=$5
controller.quorum.voters=1@localhost:19271
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
CONF
  $jvm kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$1.properties" >/dev/null 2>&1
  launch "$1"
}
topics() { $jvm org.apache.kafka.tools.TopicCommand --bootstrap-server localhost:19272 --topic orders "$@" 2>/dev/null; }

configure leader broker,controller 1 CONTROLLER://localhost:19271,PLAINTEXT://localhost:19272 "$work/leader"
configure follower broker 2 PLAINTEXT://localhost:19273 "$work/follower"
await grep -q 'Kafka Server started' leader.log
await grep -q 'Kafka Server started' follower.log
topics --create --replica-assignment 1:2 --config min.insync.replicas=2 >/dev/null

kill "$(cat follower.pid)"
wait "$(cat follower.pid)" || true
rm follower.pid
{
  $jvm org.apache.kafka.tools.ClusterTool unregister --bootstrap-server localhost:19272 --id 2 2>/dev/null
  topics --describe | grep -owE '(Isr|Elr): [0-9,]+'
} | tee seen
diff - seen <<'SEEN'
Broker 2 is no longer registered.
Isr: 1
Elr: 2
SEEN
