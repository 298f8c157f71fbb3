#!/bin/sh
# Kafka 4.3.1: a broker forwards requests to a paused controller after another controller has been elected.
#
# The broker's Raft client follows the new leader within seconds, so you would expect forwarded requests, such as
# DescribeQuorum, to follow as well. The forwarding channel looks up the leader again only after its connection has
# failed. The first forwarded request therefore goes to the old leader, and waits there for 30 seconds. A tool must not
# mistake that silence for a quorum without a leader.
#
# Seen with three controllers and one broker on Java 17.
# Requires java, mvn, Maven Central and ports 19231 to 19234. Exit status 0 means that the behavior is unchanged.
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
controller.quorum.voters=1@localhost:19231,2@localhost:19232,3@localhost:19233
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
CONF
  $jvm kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$1.properties" >/dev/null 2>&1
}
for id in 1 2 3; do
  configure "controller$id" controller "$id" "CONTROLLER://localhost:1923$id"
  launch "controller$id"
done
configure broker broker 4 PLAINTEXT://localhost:19234
start broker

leader_through_broker() {
  $jvm org.apache.kafka.tools.MetadataQuorumCommand --bootstrap-server localhost:19234 describe --status 2>/dev/null |
    sed -n 's/^LeaderId: *//p'
}
broker_follows_new_leader() {
  grep -q '"leaderId":[123],' broker/__cluster_metadata-0/quorum-state &&
    ! grep -q "\"leaderId\":$old," broker/__cluster_metadata-0/quorum-state
}

old=$(leader_through_broker)
kill -STOP "$(cat "controller$old.pid")"
await broker_follows_new_leader

began=$(date +%s)
leader_through_broker >/dev/null
elapsed=$(($(date +%s) - began))
{
  [ "$elapsed" -lt 30 ] || echo 'DescribeQuorum took at least 30 seconds'
  grep -o "name=forwarding. Disconnecting from node $old due to request timeout" broker.log | sed "s/$old/OLD/; q"
} | tee seen
diff - seen <<'SEEN'
DescribeQuorum took at least 30 seconds
name=forwarding] Disconnecting from node OLD due to request timeout
SEEN
