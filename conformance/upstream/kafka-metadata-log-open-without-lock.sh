#!/bin/sh
# Kafka 4.3.1: a combined node uses its metadata log without holding the lock of the log directory.
#
# You would expect .lock to be locked for as long as a node has files of the directory open. A dedicated controller
# locks it at once. On a combined node, the lock belongs to the broker, which takes it only after the controller has
# started. A free lock therefore does not prove that the metadata log can be copied or replaced.
#
# Seen with one of three voters on Java 17.
# Requires Linux, java, mvn, Maven Central and ports 19311 to 19314. Exit status 0 means that the behavior is unchanged.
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

launch() {
  : > "$1.log"
  $jvm kafka.Kafka "$1.properties" >>"$1.log" 2>&1 &
  echo $! > "$1.pid"
}

# observe NAME ROLES LISTENERS: starts a node, and prints what it holds as soon as it has opened its metadata log.
observe() {
  cat > "$1.properties" <<CONF
process.roles=$2
node.id=1
listeners=$3
log.dirs=$work/$1
controller.quorum.voters=1@localhost:19311,2@localhost:19312,3@localhost:19313
controller.listener.names=CONTROLLER
CONF
  $jvm kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$1.properties" >/dev/null 2>&1
  launch "$1"
  pid=$(cat "$1.pid")
  for _ in $(seq 3000); do
    segments=$(find "/proc/$pid/fd" -lname '*/__cluster_metadata-0/*.log' 2>/dev/null | wc -l)
    [ "$segments" = 0 ] || break
    sleep 0.02
  done
  locks=$(find "/proc/$pid/fd" -lname '*/.lock' 2>/dev/null | wc -l)
  echo "$1: open segments: $segments, locks: $locks"
  kill -9 "$pid"
  wait "$pid" 2>/dev/null || true
  rm "$1.pid"
}
{
  observe dedicated controller CONTROLLER://localhost:19311
  observe combined broker,controller CONTROLLER://localhost:19311,PLAINTEXT://localhost:19314
} > seen
cat seen
diff - seen <<'SEEN'
dedicated: open segments: 1, locks: 1
combined: open segments: 1, locks: 0
SEEN
