#!/bin/sh
# Kafka 4.3.1: "kafka-storage format --add-scram" on a broker takes the user and succeeds, but the user never exists.
#
# The same option on a controller creates the user. The tool writes it into a bootstrap.checkpoint on the broker, too, but only the controller that
# leads first ever reads that file. So whoever formats the brokers of a new cluster with their own user, as the manual does with a controller,
# finds out at the first login.
#
# Seen with one controller and one broker, Kafka 4.3.1 on Java 17. Needs java, mvn, Maven Central and the ports 19592 and 19593. Exit status 0: it is
# still so.
set -eu
work=$(mktemp -d)
trap 'kill -9 $(cat "$work"/*.pid 2>/dev/null) 2>/dev/null; sleep 1; rm -rf "$work"' EXIT
cd "$work"
cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>finding</groupId><artifactId>scram</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.3.1</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

# node ID ROLE LISTENER USER: formats a node with a user, and starts it
node() {
  cat > "$1.properties" <<CONF
node.id=$1
process.roles=$2
listeners=$3
controller.quorum.voters=1@localhost:19593
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
log.dirs=$work/$1
CONF
  java -cp 'lib/*' kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$1.properties" --add-scram "SCRAM-SHA-256=[name=$4,password=secret]" >/dev/null 2>&1
  java -Xmx512m -cp 'lib/*' kafka.Kafka "$1.properties" >"$1.log" 2>&1 &
  echo $! > "$1.pid"
}
node 1 controller CONTROLLER://localhost:19593 given-to-the-controller
node 2 broker PLAINTEXT://localhost:19592 given-to-the-broker
until grep -qs 'Kafka Server started' 2.log; do sleep 0.2; done

echo 'Users of the cluster:'
java -cp 'lib/*' kafka.admin.ConfigCommand --bootstrap-server localhost:19592 --describe --entity-type users 2>/dev/null | tee users
grep -q given-to-the-controller users
! grep -q given-to-the-broker users
