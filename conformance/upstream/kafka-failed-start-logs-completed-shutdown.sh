#!/bin/sh
# Kafka 4.3.1: a broker that fails to start logs the same "shut down completed" as one that was stopped.
#
# You would expect that message only from a broker that has run. A failed start also passes through the state STARTED,
# because Kafka reuses its shutdown procedure to clean up. A tool that reads the end of a server log therefore cannot
# conclude from either message that the broker has served clients, or that an operator has stopped it.
#
# Seen with one controller, and one broker whose port is in use, on Java 17.
# Requires java, mvn, Maven Central and port 19231. Exit status 0 means that the behavior is unchanged.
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

# configure NAME ROLE ID LISTENER: writes a node's configuration and formats its directory.
configure() {
  cat > "$1.properties" <<CONF
process.roles=$2
node.id=$3
listeners=$4
log.dirs=$work/$1
controller.quorum.voters=1@localhost:19231
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
CONF
  $jvm kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$1.properties" >/dev/null 2>&1
}
configure controller controller 1 CONTROLLER://localhost:19231
configure broker broker 2 PLAINTEXT://localhost:19231

start controller
status=0
$jvm kafka.Kafka broker.properties >broker.log 2>&1 || status=$?
{
  echo "exit status $status"
  grep -o -e 'BrokerServer id=2] Transition from .*' -e 'shut down completed' -e 'Kafka Server started' broker.log
} | tee seen
diff - seen <<'SEEN'
exit status 1
BrokerServer id=2] Transition from SHUTDOWN to STARTING
BrokerServer id=2] Transition from STARTING to STARTED
BrokerServer id=2] Transition from STARTED to SHUTTING_DOWN
shut down completed
BrokerServer id=2] Transition from SHUTTING_DOWN to SHUTDOWN
SEEN
