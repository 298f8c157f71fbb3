#!/bin/sh
# Kafka 4.3.1: a node that uses SASL opens its connections with a null client ID.
#
# A node's requests carry its node ID in the client ID, so you would expect a proxy to recognize the node from the first
# request. That works on a PLAINTEXT listener. With SASL, the first request is ApiVersions version 0, and its client ID
# is null.
#
# Seen with one broker on Java 17.
# Requires java, mvn, python3, Maven Central and ports 19241 and 19242. Exit status 0 means that the behavior is unchanged.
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

launch() {
  : > "$1.log"
  $jvm kafka.Kafka "$1.properties" >>"$1.log" 2>&1 &
  echo $! > "$1.pid"
}

# This program stands in for the controller, and prints the header of the first request.
cat > header.py <<'PYTHON'
import socket, struct, sys
server = socket.create_server(("127.0.0.1", 19241))
server.settimeout(120)
stream = server.accept()[0].makefile("rb")
_, key, version, _, length = struct.unpack(">ihhih", stream.read(14))
client = "null" if length < 0 else stream.read(length).decode()
print(f"{sys.argv[1]}: API key {key}, version {version}, client ID {client}")
PYTHON

for protocol in PLAINTEXT SASL_PLAINTEXT; do
  cat > "$protocol.properties" <<CONF
process.roles=broker
node.id=4
listeners=PLAINTEXT://localhost:19242
log.dirs=$work/$protocol
controller.quorum.voters=1@127.0.0.1:19241
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:$protocol,PLAINTEXT:PLAINTEXT
sasl.mechanism.controller.protocol=PLAIN
listener.name.controller.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
  username="node" password="example";
CONF
  $jvm kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$protocol.properties" >/dev/null 2>&1
  launch "$protocol"
  python3 header.py "$protocol" | tee -a seen
  kill -9 "$(cat "$protocol.pid")"
  rm "$protocol.pid"
  wait
done
diff - seen <<'SEEN'
PLAINTEXT: API key 18, version 4, client ID raft-client-4
SASL_PLAINTEXT: API key 18, version 0, client ID null
SEEN
