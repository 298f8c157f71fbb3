#!/bin/sh
# Kafka 4.3.1: one broker starts without remote.log.storage.system.enable=true, and the others delete tiered records that are to be kept for good.
#
# A topic has retention.ms=-1, and its old records in tiered storage. The configuration of one broker loses the remote.log settings. One would expect the
# broker to stop, or not to lead such topics. But it starts, logs an error, and leads. For it the topic begins with the oldest record on its own disk:
# consumers skip all before that, and its follower takes over that beginning. When the follower leads again, with the right settings, it deletes the
# older records from the remote storage.
#
# Seen with one controller and two brokers, Kafka 4.3.1 on Java 17. Needs java, mvn, Maven Central and the ports 19891 to 19893. Exit status 0: it is
# still so.
set -eu
work=$(mktemp -d)
trap 'kill -9 $(cat "$work"/*.pid 2>/dev/null) 2>/dev/null; sleep 1; rm -rf "$work"' EXIT
cd "$work"
cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>finding</groupId><artifactId>tiering</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.3.1</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-tools</artifactId><version>4.3.1</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

mkdir remote plugin
cat > Folder.java <<'JAVA'
import java.io.*;
import java.nio.file.*;
import java.util.*;
import org.apache.kafka.server.log.remote.storage.*;

/** A remote storage that is the folder "remote". */
public class Folder implements RemoteStorageManager {
    private Path file(RemoteLogSegmentMetadata m, Object kind) { return Path.of("remote", m.remoteLogSegmentId().id() + "." + kind); }
    private InputStream open(Path file, long from) throws RemoteStorageException {
        try {
            InputStream in = Files.newInputStream(file);
            in.skip(from);
            return in;
        } catch (IOException e) { throw new RemoteResourceNotFoundException(e); }
    }
    public Optional<RemoteLogSegmentMetadata.CustomMetadata> copyLogSegmentData(RemoteLogSegmentMetadata m, LogSegmentData d) throws RemoteStorageException {
        try {
            Files.copy(d.offsetIndex(), file(m, IndexType.OFFSET));
            Files.copy(d.timeIndex(), file(m, IndexType.TIMESTAMP));
            Files.copy(d.producerSnapshotIndex(), file(m, IndexType.PRODUCER_SNAPSHOT));
            Files.write(file(m, IndexType.LEADER_EPOCH), d.leaderEpochIndex().array());
            Files.copy(d.logSegment(), file(m, "log"));
        } catch (IOException e) { throw new RemoteStorageException(e); }
        return Optional.empty();
    }
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata m, int from) throws RemoteStorageException { return open(file(m, "log"), from); }
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata m, int from, int to) throws RemoteStorageException { return open(file(m, "log"), from); }
    public InputStream fetchIndex(RemoteLogSegmentMetadata m, IndexType kind) throws RemoteStorageException { return open(file(m, kind), 0); }
    public void deleteLogSegmentData(RemoteLogSegmentMetadata m) { file(m, "log").toFile().delete(); }
    public void configure(Map<String, ?> configs) { }
    public void close() { }
}
JAVA
javac -cp 'lib/*' -d plugin Folder.java

cat > tiering <<'CONF'
remote.log.storage.system.enable=true
remote.log.storage.manager.class.name=Folder
remote.log.storage.manager.class.path=plugin
remote.log.metadata.manager.listener.name=PLAINTEXT
remote.log.manager.task.interval.ms=1000
rlmm.config.remote.log.metadata.topic.replication.factor=2
rlmm.config.remote.log.metadata.topic.num.partitions=1
CONF
# configure ID ROLE LISTENER writes the configuration of a node without tiered storage
configure() {
  cat > "$1.properties" <<CONF
node.id=$1
process.roles=$2
listeners=$3
controller.quorum.voters=1@localhost:19893
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
log.retention.check.interval.ms=1000
log.dirs=$work/$1
CONF
}
start() {
  java -Xmx512m -cp 'lib/*' kafka.Kafka "$1.properties" >"$1.log" 2>&1 &
  echo $! > "$1.pid"
}
stop() {
  kill "$(cat "$1.pid")"
  while kill -0 "$(cat "$1.pid")" 2>/dev/null; do sleep 0.2; done
}
tool() { java -cp 'lib/*' org.apache.kafka.tools."$@" 2>/dev/null; }
first() { tool GetOffsetShell --bootstrap-server localhost:"$1" --topic kept --time earliest; }
# insync waits until both brokers have all records
insync() { until tool TopicCommand --bootstrap-server localhost:19891 --describe --topic kept | grep -q 'Isr: 1[12],1[12]'; do sleep 1; done; }
segments() { find remote -name '*.log' | wc -l; }

configure 1 controller CONTROLLER://localhost:19893
configure 11 broker PLAINTEXT://localhost:19891
configure 12 broker PLAINTEXT://localhost:19892
for node in 1 11 12; do
  cat tiering >> $node.properties
  java -cp 'lib/*' kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c $node.properties >/dev/null 2>&1
  start $node
done
until tool TopicCommand >created --bootstrap-server localhost:19891 --create --topic kept --replica-assignment 11:12 \
  --config remote.storage.enable=true --config retention.ms=-1 --config segment.bytes=1048576 --config local.retention.bytes=1; do sleep 1; done
yes "$(printf %01000d 0)" | head -5000 | tool ConsoleProducer --bootstrap-server localhost:19891 --topic kept --command-property acks=all
while [ -e 11/kept-0/00000000000000000000.log ] || [ -e 12/kept-0/00000000000000000000.log ]; do sleep 1; done
echo "5000 records, the first one: $(first 19891); segments in the remote storage: $(segments)"
first 19891 | grep -qx kept:0:0

stop 11
configure 11 broker PLAINTEXT://localhost:19891
start 11
insync
stop 12
echo "Broker 11 leads without tiered storage, the first record: $(first 19891)"
start 12
insync

stop 11
cat tiering >> 11.properties
start 11
tries=0
while [ "$(segments)" -gt 0 ] && [ $tries -lt 180 ]; do tries=$((tries + 1)); sleep 1; done
echo "Broker 12 leads, and both have tiered storage again, the first record: $(first 19892); segments in the remote storage: $(segments)"
[ "$(segments)" -eq 0 ]
