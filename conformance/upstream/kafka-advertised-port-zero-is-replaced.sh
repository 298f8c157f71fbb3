#!/bin/sh
# Kafka 4.4.0: a broker replaces port 0 in advertised.listeners with the port that it has bound.
#
# Expected: Kafka rejects the port, or tells clients to connect to port 0.
# Actual: the broker starts and registers the port from "listeners", even if that port is fixed. The
# advertised host is kept. Output seen, for listeners on 127.0.0.1:19692 and advertised 127.0.0.2:0:
#
#   registered: host='127.0.0.2', port=19692
#
# Requires Java 17, Maven, access to Maven Central, and the local ports 19692 and 19693.
# Exit status 0 means that the behavior is unchanged.
set -eu
work=$(mktemp -d)
trap 'kill -9 $(cat "$work"/*.pid 2>/dev/null) 2>/dev/null; sleep 1; rm -rf "$work"' EXIT
cd "$work"
cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>finding</groupId><artifactId>port</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.4.0</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

cat > server.properties <<CONF
node.id=1
process.roles=broker,controller
listeners=PLAINTEXT://127.0.0.1:19692,CONTROLLER://127.0.0.1:19693
advertised.listeners=PLAINTEXT://127.0.0.2:0
controller.quorum.voters=1@127.0.0.1:19693
controller.listener.names=CONTROLLER
log.dirs=$work/data
CONF
java -cp 'lib/*' kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c server.properties >format.log 2>&1
java -Xmx512m -cp 'lib/*' kafka.Kafka server.properties >server.log 2>&1 &
echo $! > server.pid
until grep -q 'Kafka Server started' server.log; do
  kill -0 "$(cat server.pid)" || { tail server.log; exit 1; }
  sleep 0.2
done

registered=$(grep -m 1 RegisterBrokerRecord server.log | grep -o "host='[^']*', port=[0-9]*")
echo "registered: $registered"
[ "$registered" = "host='127.0.0.2', port=19692" ]
