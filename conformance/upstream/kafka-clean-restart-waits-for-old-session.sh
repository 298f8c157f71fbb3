#!/bin/sh
# Kafka 4.3.1: a broker that was stopped cleanly and starts again at once is refused as a duplicate of itself, until its old session has ended.
#
# One would expect a controlled shutdown to end the session: the broker reports to the controllers that it leaves, they move its leaders and answer
# that it may stop. With 3.9.2 it registers again after about a second. Since 4.0 the controllers remember it for broker.session.timeout.ms
# (9 s) all the same, and answer DUPLICATE_BROKER_REGISTRATION meanwhile. So each step of a rolling restart takes at least 9 s, and a
# health check that gives a broker less time kills it before it can ever be ready.
#
# Seen with one dedicated controller and one broker, Kafka 4.3.1 on Java 17. Needs java, mvn, Maven Central and the ports 19192 and 19193.
# Exit status 0: it is still so.
set -eu
work=$(mktemp -d)
trap 'kill $(cat "$work"/*.pid 2>/dev/null) 2>/dev/null; sleep 2; rm -rf "$work"' EXIT
cd "$work"
cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>finding</groupId><artifactId>restart</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.3.1</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

cat > common <<'CONF'
controller.quorum.voters=1@localhost:19193
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
CONF
{ cat common; printf 'process.roles=controller\nnode.id=1\nlisteners=CONTROLLER://localhost:19193\nlog.dirs=%s/c\n' "$work"; } > controller.properties
{ cat common; printf 'process.roles=broker\nnode.id=2\nlisteners=PLAINTEXT://localhost:19192\nlog.dirs=%s/b\n' "$work"; } > broker.properties

# start NODE LOG: starts a node, and waits until it serves
start() {
  java -Xmx512m -cp 'lib/*' kafka.Kafka "$1.properties" >"$2" 2>&1 &
  echo $! > "$1.pid"
  until grep -qs 'Kafka Server started' "$2"; do sleep 0.2; done
}
for node in controller broker; do
  java -cp 'lib/*' kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c $node.properties >/dev/null 2>&1
  start $node $node.log
done
kill "$(cat broker.pid)"
wait "$(cat broker.pid)" || true
start broker again.log

{
  grep -o 'The controller has asked us to exit controlled shutdown' broker.log | head -n 1
  echo "first start:  $(grep -c DUPLICATE_BROKER_REGISTRATION broker.log) times refused" | sed 's/ 0 times/ never/; s/[1-9][0-9]* times/more than once/'
  echo "second start: $(grep -c DUPLICATE_BROKER_REGISTRATION again.log) times refused" | sed 's/ 0 times/ never/; s/[1-9][0-9]* times/more than once/'
} | tee seen
cat > expected <<'SEEN'
The controller has asked us to exit controlled shutdown
first start:  never refused
second start: more than once refused
SEEN
diff expected seen
