#!/bin/sh
# Kafka 4.3.1: after a crash, a broker's epoch is not the offset of its RegisterBrokerRecord.
#
# KIP-631 derives the epoch from the position of the registration in the metadata log, so you would expect the two
# numbers to be equal. They are for the first registration. After a crash, the controller writes a change for each of
# the broker's partitions ahead of the registration, and the epoch is the offset of the first of those records. A
# tool must therefore not look for the registration at the offset that equals the epoch.
#
# Seen with one controller and one broker on Java 17.
# Requires java, mvn, Maven Central and ports 19221 and 19222. Exit status 0 means that the behavior is unchanged.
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
controller.quorum.voters=1@localhost:19221
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
CONF
  $jvm kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$1.properties" >/dev/null 2>&1
}
configure controller controller 1 CONTROLLER://localhost:19221
configure broker broker 2 PLAINTEXT://localhost:19222

start controller
start broker
$jvm org.apache.kafka.tools.TopicCommand --bootstrap-server localhost:19222 \
  --create --topic orders --partitions 4 --replication-factor 1 >/dev/null 2>&1
kill -9 "$(cat broker.pid)"
wait "$(cat broker.pid)" || true
start broker

$jvm org.apache.kafka.tools.DumpLogSegments --cluster-metadata-decoder \
  --files controller/__cluster_metadata-0/00000000000000000000.log 2>/dev/null |
  sed -n 's/^| offset: \([0-9]*\) .*"REGISTER_BROKER_RECORD".*"brokerEpoch":\([0-9]*\).*/\1 \2/p' |
  awk '{ print "registration " NR ": offset minus epoch is " $1 - $2 }' | tee seen
diff - seen <<'SEEN'
registration 1: offset minus epoch is 0
registration 2: offset minus epoch is 4
SEEN
