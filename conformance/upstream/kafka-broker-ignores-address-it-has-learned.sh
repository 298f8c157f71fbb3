#!/bin/sh
# Kafka 4.3.1: a broker copies the metadata log from a controller at one port, and registers with the same controller at another, where nobody listens.
#
# With static voters, controllers say in an election where they listen, and brokers hear of it: an old port in controller.quorum.voters does no harm to
# the metadata log. But the broker's other channel, for its registration and heartbeats, takes the address from its file all the same. So the
# cluster is well as long as another controller leads, and after the next election no broker can start.
#
# Seen with two controllers and a broker, Kafka 4.3.1 on Java 17; 3.9.2, 4.1.2 and 4.4.0 do the same with three controllers. Needs java, mvn, Maven Central and the ports
# 19391 to 19395. Exit status 0: it is still so.
set -eu
work=$(mktemp -d)
trap 'kill -9 $(cat "$work"/*.pid 2>/dev/null) 2>/dev/null; sleep 1; rm -rf "$work"' EXIT
cd "$work"
cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>finding</groupId><artifactId>address</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.3.1</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

# node ID ROLE LISTENERS VOTERS [SETTING]: formats a node and starts it
node() {
  cat > "$1.properties" <<CONF
node.id=$1
process.roles=$2
listeners=$3
controller.quorum.voters=$4
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
log.dirs=$work/$1
${5-}
CONF
  java -cp 'lib/*' kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$1.properties" >/dev/null 2>&1
  java -Xmx512m -cp 'lib/*' kafka.Kafka "$1.properties" >"$1.log" 2>&1 &
  echo $! > "$1.pid"
}
node 1 controller CONTROLLER://localhost:19391 1@localhost:19391,2@localhost:19392 controller.quorum.election.timeout.ms=600000 # so 2 leads
node 2 controller CONTROLLER://localhost:19392 1@localhost:19391,2@localhost:19392
until grep -q 'Becoming the active controller' 2.log; do sleep 0.2; done
node 3 broker PLAINTEXT://localhost:19394 1@localhost:19391,2@localhost:19395 # 2 had this port once
sleep 30

{
  grep -o 'to FollowerState(.*leader=2, .*:19392' 3.log | sed 's/.*:/follows controller 2 at port /' | head -n 1
  grep -o 'caught up to the current high water mark\|finished catching up' 3.log | head -n 1 | sed 's/.*/has the metadata/'
  grep -o 'channel.* Connection to node 2 (.*:19395) could not be established' 3.log | sed 's/.*:\([0-9]*\)) .*/registers with controller 2 at port \1/' | head -n 1
  grep -q 'Kafka Server started' 3.log && echo 'is ready' || echo 'is not ready'
} | tee seen
cat > expected <<'SEEN'
follows controller 2 at port 19392
has the metadata
registers with controller 2 at port 19395
is not ready
SEEN
diff expected seen
