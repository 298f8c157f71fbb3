#!/bin/sh
# Kafka 4.3.1: a broker that was stopped cleanly is fenced a second time when its session expires.
#
# You would expect a BrokerRegistrationChangeRecord with fenced=1 only for an unfenced broker. A clean stop fences the
# broker, but does not end its session. After broker.session.timeout.ms, the controller logs that the session has timed
# out and writes the same record again, although the broker is fenced and no new process has started. A tool that reads
# the metadata log therefore must not count the second record as another outage or as a crash.
#
# The second record is missing if a new process registers before the controller's periodic check finds the expired
# session; see also kafka-clean-restart-waits-for-old-session.sh. A broker that is killed is fenced only once.
#
# Seen with one controller and one broker on Java 17. The output is at the end of this script.
# Requires java, mvn, Maven Central and ports 19341 and 19342. Exit status 0 means that the behavior is unchanged.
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
# stop NAME SIGNAL
stop() {
  kill -s "$2" "$(cat "$1.pid")"
  wait "$(cat "$1.pid")" 2>/dev/null || true
  rm "$1.pid"
}

# configure NAME ROLE ID LISTENER: writes a node's configuration and formats its directory.
configure() {
  cat > "$1.properties" <<CONF
process.roles=$2
node.id=$3
listeners=$4
log.dirs=$work/$1
controller.quorum.voters=1@localhost:19341
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
CONF
  $jvm kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$1.properties" >/dev/null 2>&1
}
configure controller controller 1 CONTROLLER://localhost:19341
configure broker broker 2 PLAINTEXT://localhost:19342

# Prints the registrations and the fencing changes in the controller's metadata log, one word for each record.
records() {
  $jvm org.apache.kafka.tools.DumpLogSegments --cluster-metadata-decoder \
    --files controller/__cluster_metadata-0/00000000000000000000.log 2>/dev/null |
    sed -n -e 's/.*"REGISTER_BROKER_RECORD".*/registered/p' \
      -e 's/.*"BROKER_REGISTRATION_CHANGE_RECORD".*"fenced":-1.*/unfenced/p' \
      -e 's/.*"BROKER_REGISTRATION_CHANGE_RECORD".*"fenced":1.*/fenced/p'
}
timeouts() { grep -c 'Fencing broker 2 .*because its session has timed out' controller.log || true; }
has_timeouts() { [ "$(timeouts)" -ge "$1" ]; }

# run SIGNAL: starts and stops the broker, and prints the new records and the number of new session timeouts.
run() {
  old_records=$(records | wc -l)
  old_timeouts=$(timeouts)
  start broker
  stop broker "$1"
  await has_timeouts $((old_timeouts + 1))
  sleep 12 # longer than another session (9 seconds), to show that no more records follow
  new_records=$(records | tail -n "+$((old_records + 1))" | paste -sd ' ' -)
  echo "SIG$1: $new_records; session timeouts: $(($(timeouts) - old_timeouts))"
}

start controller
run TERM > seen
run KILL >> seen
cat seen
diff - seen <<'SEEN'
SIGTERM: registered unfenced fenced fenced; session timeouts: 1
SIGKILL: registered unfenced fenced; session timeouts: 1
SEEN
