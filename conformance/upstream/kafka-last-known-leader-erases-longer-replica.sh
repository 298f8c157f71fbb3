#!/bin/sh
# Kafka 4.3.1: with eligible leader replicas (ELR), the last known leader is elected although a longer replica is running.
#
# Two brokers acknowledge 100 records with min.insync.replicas=2. Both are killed, and the leader loses its unflushed
# records, as in a power failure. The intact broker starts first.
# Expected: Kafka elects the intact replica, or no replica, because unclean elections are disabled.
# Actual: Kafka waits for the last known leader and elects it, and the intact replica deletes its records.
#
# Requires Java 17, Maven, Maven Central and the ports 19791 to 19793. Exit status 0 means that the behavior is unchanged.
set -eu
work=$(mktemp -d)
trap 'kill -9 $(cat "$work"/*.pid 2>/dev/null) 2>/dev/null; sleep 1; rm -rf "$work"' EXIT
cd "$work"
cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>finding</groupId><artifactId>election</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.3.1</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-tools</artifactId><version>4.3.1</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

# configure ID ROLE LISTENER DIRECTORIES: writes the configuration of a node, with its metadata log apart from the topics
configure() {
  cat > "$1.properties" <<CONF
node.id=$1
process.roles=$2
listeners=$3
controller.quorum.voters=1@localhost:19793
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
metadata.log.dir=$work/$1-metadata
log.dirs=$4
CONF
}
start() {
  java -Xmx512m -XX:TieredStopAtLevel=1 -cp 'lib/*' kafka.Kafka "$1.properties" >"$1.log" 2>&1 &
  echo $! > "$1.pid"
  until grep -qs 'Kafka Server started' "$1.log"; do sleep 0.2; done
}
crash() {
  kill -9 "$(cat "$1.pid")"
  rm "$1.pid" "$1.log"
  sleep 12 # until the controller has fenced the broker
}
tool() { java -cp 'lib/*' org.apache.kafka.tools."$@" 2>/dev/null; }
records() { tool GetOffsetShell --bootstrap-server localhost:19791 --topic precious; }

configure 1 controller CONTROLLER://localhost:19793 "$work/1"
configure 11 broker PLAINTEXT://localhost:19791 "$work/11"
configure 12 broker PLAINTEXT://localhost:19792 "$work/12"
for node in 1 11 12; do java -cp 'lib/*' kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c $node.properties >/dev/null 2>&1; done
for node in 1 11 12; do start $node; done
tool TopicCommand --bootstrap-server localhost:19791 --create --topic precious --replica-assignment 11:12 \
  --config min.insync.replicas=2
seq 100 | tool ConsoleProducer --bootstrap-server localhost:19791 --topic precious --command-property acks=all
records | grep -x precious:0:100

segment=precious-0/00000000000000000000.log
crash 12
crash 11
: > 11/$segment
start 12
tool TopicCommand --bootstrap-server localhost:19792 --describe --topic precious
echo "Before the last known leader starts, broker 12 has $(wc -c < 12/$segment) bytes"
[ -s 12/$segment ]
start 11
sleep 10
echo "Afterwards, broker 12 has $(wc -c < 12/$segment) bytes"
records | grep -x precious:0:0
[ ! -s 12/$segment ]
