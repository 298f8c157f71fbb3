#!/bin/sh
# Kafka 4.3.1: a text file named 5.log in a partition's directory makes the broker hide all records from offset 5 on.
#
# One would expect Kafka to ignore the file, or to exit as it does for dump.log. Instead, it takes the offset from the
# file name and opens 00000000000000000005.log, which it creates. That empty file becomes the active segment, so the
# partition's end offset falls back to 5, and new records reuse the offsets of acknowledged ones.
#
# Seen on Java 17. Needs java, mvn, Maven Central and the ports 19892 and 19893. Exit status 0: Kafka still does this.
set -eu
work=$(mktemp -d)
pid=
trap '[ -z "$pid" ] || kill -9 $pid; sleep 1; rm -rf "$work"' EXIT
cd "$work"
cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>finding</groupId><artifactId>numbered</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.3.1</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-tools</artifactId><version>4.3.1</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

cat > server.properties <<CONF
node.id=1
process.roles=broker,controller
listeners=PLAINTEXT://127.0.0.1:19892,CONTROLLER://127.0.0.1:19893
controller.quorum.voters=1@127.0.0.1:19893
controller.listener.names=CONTROLLER
log.dirs=$work/data
CONF
start() {
  java -Xmx400m -cp 'lib/*' kafka.Kafka server.properties >"$1.log" 2>&1 &
  pid=$!
  until grep -qs 'Kafka Server started' "$1.log"; do kill -0 $pid; sleep 0.5; done
}
tool() {
  class=$1
  shift
  java -cp 'lib/*' "org.apache.kafka.tools.$class" --bootstrap-server 127.0.0.1:19892 --topic t "$@" 2>/dev/null
}

java -cp 'lib/*' kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c server.properties >/dev/null 2>&1
start first
seq 30 | tool ConsoleProducer
echo "End offset before: $(tool GetOffsetShell)" | tee seen
kill $pid
wait $pid || true

echo 'some notes' > data/t-0/5.log
start second
echo "End offset after: $(tool GetOffsetShell)" | tee -a seen

printf 'End offset before: t:0:30\nEnd offset after: t:0:5\n' | diff - seen
