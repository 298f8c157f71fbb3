#!/bin/sh
# Kafka 4.3.1: take a dead disk out of log.dirs, as runbooks have it, and a broker on another machine may delete its good copy.
#
# A partition has replicas on two brokers. Broker 12 stops for maintenance, so that only broker 11 is in sync. Then the disk of broker 11 fails, and it starts
# without that directory. One would expect the partition to stay offline, or to go on with what broker 12 has: unclean elections are forbidden.
# But a broker counts as in sync by its ID, not by its disk. Broker 11 makes a new, empty replica on another directory and leads with
# it, and broker 12 deletes its records to be like the leader.
#
# Seen with one controller and two brokers, Kafka 4.3.1 on Java 17. Needs java, mvn, Maven Central and the ports 19791 to 19793. Exit status 0: it is
# still so.
set -eu
work=$(mktemp -d)
trap 'kill -9 $(cat "$work"/*.pid 2>/dev/null) 2>/dev/null; sleep 1; rm -rf "$work"' EXIT
cd "$work"
cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>finding</groupId><artifactId>directory</artifactId><version>1</version>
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
  java -Xmx512m -cp 'lib/*' kafka.Kafka "$1.properties" >"$1.log" 2>&1 &
  echo $! > "$1.pid"
  until grep -qs 'Kafka Server started' "$1.log"; do sleep 0.2; done
}
stop() {
  kill "$(cat "$1.pid")"
  while kill -0 "$(cat "$1.pid")" 2>/dev/null; do sleep 0.2; done
}
tool() { java -cp 'lib/*' org.apache.kafka.tools."$@" 2>/dev/null; }
records() { tool GetOffsetShell --bootstrap-server localhost:19791 --topic precious; }

configure 1 controller CONTROLLER://localhost:19793 "$work/1"
configure 11 broker PLAINTEXT://localhost:19791 "$work/disk-a,$work/disk-b"
configure 12 broker PLAINTEXT://localhost:19792 "$work/disk-c"
for node in 1 11 12; do java -cp 'lib/*' kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c $node.properties >/dev/null 2>&1; done
for node in 1 11 12; do start $node; done
tool TopicCommand --bootstrap-server localhost:19791 --create --topic precious --replica-assignment 11:12
seq 100 | tool ConsoleProducer --bootstrap-server localhost:19791 --topic precious --command-property acks=all
echo "Written, and on both brokers: $(records)"
ls -d disk-*/precious-0

stop 12
stop 11
for good in disk-a disk-b; do [ -d $good/precious-0 ] || break; done
configure 11 broker PLAINTEXT://localhost:19791 "$work/$good"
start 11
start 12
sleep 10
echo "Without one directory of broker 11: $(records), and broker 12 has $(wc -c < disk-c/precious-0/00000000000000000000.log) bytes"
records | grep -qx precious:0:0
[ ! -s disk-c/precious-0/00000000000000000000.log ]
