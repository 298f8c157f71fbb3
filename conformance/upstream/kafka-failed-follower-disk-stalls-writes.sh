#!/bin/sh
# Kafka 4.3.1: after a follower's log directory fails, writes stall although the follower has left the ISR.
#
# The controller removes the replica from the ISR within seconds (KIP-858), so you would expect writes with acks=all to
# continue. They are acknowledged only when replica.lag.time.max.ms has passed since the failure. Until then, the
# metadata shows an available partition. This script raises that setting from 30 to 90 seconds.
#
# Seen with two brokers on Java 17.
# Requires java, mvn, Maven Central and ports 19261 to 19263. Exit status 0 means that the behavior is unchanged.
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

# configure NAME ROLE ID LISTENER LOG_DIRS: writes a node's configuration, formats it and launches it.
configure() {
  cat > "$1.properties" <<CONF
process.roles=$2
node.id=$3
listeners=$4
log.dirs=$5
metadata.log.dir=$work/$1-metadata
controller.quorum.voters=1@localhost:19261
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
replica.lag.time.max.ms=90000
replica.high.watermark.checkpoint.interval.ms=500
CONF
  $jvm kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$1.properties" >/dev/null 2>&1
  launch "$1"
}
topics() { $jvm org.apache.kafka.tools.TopicCommand --bootstrap-server localhost:19262 --topic orders "$@" 2>/dev/null; }

configure leader broker,controller 1 CONTROLLER://localhost:19261,PLAINTEXT://localhost:19262 "$work/leader"
configure follower broker 2 PLAINTEXT://localhost:19263 "$work/disk1,$work/disk2"
await grep -q 'Kafka Server started' leader.log
await grep -q 'Kafka Server started' follower.log
topics --create --replica-assignment 1:2 >/dev/null

produce() {
  echo record | $jvm org.apache.kafka.tools.ConsoleProducer --bootstrap-server localhost:19262 --topic orders --sync \
    --message-send-max-retries 1000 >/dev/null 2>&1
}
follower_left_isr() { topics --describe | grep -q 'Isr: 1[[:space:]]'; }

produce
disk=$(dirname disk?/orders-0)
mv "$disk" failed
: > "$disk"
failed_at=$(date +%s)
{
  await follower_left_isr
  [ $(($(date +%s) - failed_at)) -ge 45 ] || echo 'the follower left the ISR within 45 seconds'
  produce
  [ $(($(date +%s) - failed_at)) -lt 85 ] || echo 'the next write was acknowledged after 85 seconds or more'
} | tee seen
diff - seen <<'SEEN'
the follower left the ISR within 45 seconds
the next write was acknowledged after 85 seconds or more
SEEN
