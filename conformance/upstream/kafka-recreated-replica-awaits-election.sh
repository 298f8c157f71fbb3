#!/bin/sh
# Kafka 4.3.1: after a disk is replaced, a partition has no leader although its only replica is running and in the ISR.
#
# The broker creates the replica again and reports its new directory, so you would expect the controller to elect it.
# But the controller has unfenced the broker before that report, and does not try again. The partition stays offline
# until a preferred leader election, which this script must run because it turns the automatic one off.
# The order may depend on timing, so run the script on an idle machine.
#
# Seen with one node, two log directories and metadata.version 3.9 on Java 17.
# Requires java, mvn, Maven Central and ports 19281 and 19282. Exit status 0 means that the behavior is unchanged.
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

cat > node.properties <<CONF
process.roles=broker,controller
node.id=1
listeners=CONTROLLER://localhost:19281,PLAINTEXT://localhost:19282
metadata.log.dir=$work/metadata
log.dirs=$work/disk1,$work/disk2
controller.quorum.voters=1@localhost:19281
controller.listener.names=CONTROLLER
auto.leader.rebalance.enable=false
CONF
format_and_start() {
  $jvm kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c node.properties --release-version 3.9 \
    --ignore-formatted >/dev/null 2>&1
  launch node
  await grep -q 'Kafka Server started' node.log
}
tool() {
  class=$1
  shift
  $jvm "org.apache.kafka.tools.$class" --bootstrap-server localhost:19282 --topic orders "$@" 2>/dev/null
}
describe() { tool TopicCommand --describe | grep -oE '(Leader|Isr): [a-z0-9]+' | xargs echo "$1:"; }

format_and_start
tool TopicCommand --create >/dev/null
sleep 5
kill "$(cat node.pid)"
wait
rm -r "$(dirname disk?/orders-0)"
format_and_start
sleep 20
{
  describe 'with the new disk'
  tool LeaderElectionCommand --election-type preferred --partition 0 >/dev/null
  describe 'after the election'
} | tee seen
diff - seen <<'SEEN'
with the new disk: Leader: none Isr: 1
after the election: Leader: 1 Isr: 1
SEEN
