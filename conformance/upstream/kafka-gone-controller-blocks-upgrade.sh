#!/bin/sh
# Kafka 4.3.1: a controller that has no vote and is gone for good still keeps the cluster from finishing an upgrade.
#
# "kafka-features upgrade" asks what every registered controller supports. A controller registers when it starts, and nothing ever ends that: neither
# its removal from the voters nor its silence. A broker can be unregistered; for controllers 4.3 has no such command. What helps is to start an
# empty controller with the old one's node.id and the new release once.
#
# Seen with a combined node of 4.3.1 and a controller of 4.1.2 that is gone, on Java 17. Needs java, mvn, Maven Central and the ports 19692 to 19694.
# Exit status 0: it is still so.
set -eu
work=$(mktemp -d)
trap 'kill -9 $(cat "$work"/*.pid 2>/dev/null) 2>/dev/null; sleep 1; rm -rf "$work"' EXIT
cd "$work"
for release in 4.1.2 4.3.1; do
  cat > pom.xml <<POM
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>finding</groupId><artifactId>gone</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>$release</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-tools</artifactId><version>$release</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
  mvn -q -B dependency:copy-dependencies -DoutputDirectory="$release"
done

# node ID RELEASE ROLES LISTENERS FORMAT...: formats a node at the level of 4.1, and starts it
node() {
  cat > "$1.properties" <<CONF
node.id=$1
process.roles=$3
listeners=$4
controller.quorum.bootstrap.servers=localhost:19693
controller.listener.names=CONTROLLER
log.dirs=$work/$1
CONF
  java -cp "$2/*" kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$1.properties" --release-version 4.1 "$5" >/dev/null 2>&1
  java -Xmx512m -cp "$2/*" kafka.Kafka "$1.properties" >"$1.log" 2>&1 &
  echo $! > "$1.pid"
  until grep -qs 'Kafka Server started' "$1.log"; do sleep 0.2; done
}
tool() { java -cp '4.3.1/*' org.apache.kafka.tools."$@" 2>/dev/null; }
voters() { tool MetadataQuorumCommand --bootstrap-server localhost:19692 describe --status | grep CurrentVoters; }

node 1 4.3.1 broker,controller PLAINTEXT://localhost:19692,CONTROLLER://localhost:19693 --standalone
node 2 4.1.2 controller CONTROLLER://localhost:19694 --no-initial-controllers
sleep 5
kill -9 "$(cat 2.pid)"
rm 2.pid
echo 'Controller 2 has never been a voter, and is gone:'
voters
tool FeatureCommand --bootstrap-server localhost:19692 upgrade --release-version 4.3 | tee answer
grep -q 'Controller 2 only supports versions' answer
