#!/bin/sh
# Kafka 4.3.1: a partition that is sent back to where it was, while it moves, never stops moving.
#
# A partition moves from broker 1 to broker 2. The admin thinks better of it, and reassigns it to broker 1 with --additional, which replaces the move. One
# would expect that to end at once, since broker 1 has everything. But the controller keeps broker 2 as a replica to add and to remove, and the move does
# not end: not while broker 2 copies, and not when it is in sync. --cancel ends it.
#
# Seen with Kafka 4.3.1 on Java 17. Needs java, mvn, Maven Central and the ports 19791 to 19793. Exit status 0: it is still so.
set -eu
work=$(mktemp -d)
trap 'kill -9 $(cat "$work"/*.pid 2>/dev/null) 2>/dev/null; sleep 1; rm -rf "$work"' EXIT
cd "$work"
cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>finding</groupId><artifactId>moves</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.3.1</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-tools</artifactId><version>4.3.1</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

# node ID ROLES LISTENERS formats and starts a node
node() {
  cat > "$1.properties" <<CONF
node.id=$1
process.roles=$2
listeners=$3
controller.quorum.voters=1@localhost:19793
controller.listener.names=CONTROLLER
log.dirs=$work/$1
CONF
  java -cp 'lib/*' kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$1.properties" >/dev/null 2>&1
  java -Xmx512m -cp 'lib/*' kafka.Kafka "$1.properties" >"$1.log" 2>&1 &
  echo $! > "$1.pid"
}
tool() { java -cp 'lib/*' org.apache.kafka.tools."$@" 2>/dev/null; }
topic() { tool TopicCommand --bootstrap-server localhost:19791 --describe --topic t | grep 'Partition: 0' | tr -s '\t ' ' '; }
plan() { echo "{\"version\":1,\"partitions\":[{\"topic\":\"t\",\"partition\":0,\"replicas\":[$1]}]}" > plan.json; }
move() { tool reassign.ReassignPartitionsCommand --bootstrap-server localhost:19791 --reassignment-json-file plan.json "$@"; }

node 1 broker,controller PLAINTEXT://localhost:19791,CONTROLLER://localhost:19793
node 2 broker PLAINTEXT://localhost:19792
until tool TopicCommand --bootstrap-server localhost:19792 --create --topic t --replica-assignment 1; do sleep 1; done
yes "$(printf %01000d 0)" | head -5000 | tool ConsoleProducer --bootstrap-server localhost:19791 --topic t

plan 2
move --execute --throttle 1000 | grep Successfully
plan 1
move --execute --additional | grep Successfully
sleep 10
echo "10 s after it was sent back:$(topic)"
move --execute --additional --throttle 100000000 | grep Successfully
until topic | grep -q 'Isr: .*2'; do sleep 1; done
sleep 10
echo "10 s after broker 2 was in sync:$(topic)"
topic | grep -q 'Adding Replicas: 2 Removing Replicas: 2'

move --cancel | grep cancelled
echo "Then:$(topic)"
topic | grep -q 'Replicas: 1 '
