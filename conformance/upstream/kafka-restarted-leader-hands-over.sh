#!/bin/sh
# Kafka 4.3.1: a quorum leader that restarts after a crash makes another voter start an election at once.
#
# With election and fetch timeouts of one hour, you would expect a voter to stay a follower for that long, unless the
# leader hands over during a clean shutdown. But a leader that was killed starts in the Resigned state, and tells the
# other voters that its epoch has ended. They then ignore their timeouts, so long timeouts cannot pin the leader.
#
# Seen with two controllers on Java 17.
# Requires java, mvn, Maven Central and ports 19251 and 19252. Exit status 0 means that the behavior is unchanged.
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

# configure ID TIMEOUT_MS: writes a controller's configuration and formats its directory.
configure() {
  cat > "controller$1.properties" <<CONF
process.roles=controller
node.id=$1
listeners=CONTROLLER://localhost:1925$1
log.dirs=$work/controller$1
controller.quorum.voters=1@localhost:19251,2@localhost:19252
controller.listener.names=CONTROLLER
controller.quorum.election.timeout.ms=$2
controller.quorum.fetch.timeout.ms=$2
CONF
  $jvm kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "controller$1.properties" >/dev/null 2>&1
}
is_leader() { grep -qs "\"leaderId\":$1," controller2/__cluster_metadata-0/quorum-state; }

configure 1 15000
configure 2 3600000
launch controller1
launch controller2
await is_leader 1

# A voter with a shorter log could not win, so the leader is killed while both logs are equally long.
segment=__cluster_metadata-0/00000000000000000000.log
pause_if_replicated() {
  kill -STOP "$(cat controller1.pid)"
  sleep 1
  cmp -s "controller1/$segment" "controller2/$segment" || { kill -CONT "$(cat controller1.pid)" && false; }
}
await pause_if_replicated
kill -9 "$(cat controller1.pid)"
launch controller1
await is_leader 2

{
  grep -o 'Completed transition to [A-Za-z]*' controller1.log | sed 's/^/controller 1: /; q'
  grep -o '"leaderId":[0-9]*' controller2/__cluster_metadata-0/quorum-state
} | tee seen
diff - seen <<'SEEN'
controller 1: Completed transition to ResignedState
"leaderId":2
SEEN
