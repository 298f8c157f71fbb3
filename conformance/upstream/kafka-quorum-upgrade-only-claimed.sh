#!/bin/sh
# Kafka 4.0.2: "kafka-features upgrade --feature kraft.version=1" answers "kraft.version was upgraded to 1" and exits with 0, and changes nothing.
#
# kraft.version 1 means that the voters are in the metadata log, so that controllers can be added and removed. A cluster that began with
# controller.quorum.voters cannot get there before 4.1. One would expect an error, as for any level that cannot be reached. Who believes the answer
# goes on with the manual and removes controller.quorum.voters: then no node knows a voter, and no controller leads again.
# "kafka-metadata-quorum describe" shows the truth: voters of a dynamic quorum have a directory ID there.
#
# Seen with one combined node, Kafka 4.0.2 on Java 17; 3.9.2 answers the same, and 4.1.2 really upgrades. Needs java, mvn, Maven Central and the ports 19492
# and 19493. Exit status 0: it is still so.
set -eu
work=$(mktemp -d)
trap 'kill -9 $(cat "$work/pid" 2>/dev/null) 2>/dev/null; sleep 1; rm -rf "$work"' EXIT
cd "$work"
cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>finding</groupId><artifactId>upgrade</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.0.2</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-tools</artifactId><version>4.0.2</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

cat > server.properties <<CONF
node.id=1
process.roles=broker,controller
listeners=PLAINTEXT://localhost:19492,CONTROLLER://localhost:19493
controller.quorum.voters=1@localhost:19493
controller.listener.names=CONTROLLER
log.dirs=$work/data
CONF
java -cp 'lib/*' kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c server.properties >/dev/null 2>&1
java -Xmx512m -cp 'lib/*' kafka.Kafka server.properties >log 2>&1 &
echo $! > pid
until grep -qs 'Kafka Server started' log; do sleep 0.2; done

tool() { java -cp 'lib/*' org.apache.kafka.tools."$@" 2>/dev/null; }
tool FeatureCommand --bootstrap-server localhost:19492 upgrade --feature kraft.version=1 | tee answer
grep -q 'kraft.version was upgraded to 1' answer
tool MetadataQuorumCommand --bootstrap-server localhost:19492 describe --replication | tee voters
echo 'The voter has no directory ID: the quorum is as static as before.'
grep -Eq '^1[[:space:]]+AAAAAAAAAAAAAAAAAAAAAA' voters
