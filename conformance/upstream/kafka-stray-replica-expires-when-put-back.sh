#!/bin/sh
# Kafka 4.3.1: rename a …-stray directory back, and retention deletes its records right after the start, although they are a minute old.
#
# A broker keeps a replica that the metadata does not know as …-stray, so that nothing is lost. One would expect that the directory serves again
# once it has the ID of a new topic. It does, until retention first runs. The broker had opened the log before it put it aside, and never closes
# it, not even at a clean shutdown: the time index keeps its full size, and ends in zeros. The next start trusts the index, and logs
# "largestRecordTimestamp=0" as it deletes the segment. Without the two index files, the records stay.
#
# Seen with one combined node, Kafka 4.3.1 on Java 17. Needs java, mvn, Maven Central and the ports 19092 and 19093.
# Exit status 0: it is still so.
set -eu
work=$(mktemp -d)
trap 'kill $(cat "$work"/*.pid 2>/dev/null) 2>/dev/null || true; sleep 2; rm -rf "$work"' EXIT
cd "$work"
cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>finding</groupId><artifactId>stray</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.3.1</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

cat > node.properties <<CONF
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@localhost:19093
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://localhost:19092,CONTROLLER://localhost:19093
log.dirs=$work/data
CONF
cat > Topics.java <<'JAVA'
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/** "create" makes the topics, "fill" writes 100 records to each, "count" prints how many each has, "wait" lets retention run. */
public class Topics {
    public static void main(String[] steps) throws Exception {
        Map<String, Object> server = Map.of("bootstrap.servers", "localhost:19092");
        try (Admin admin = Admin.create(server)) {
            for (String step : steps) for (String topic : List.of("with-indexes", "without-indexes")) {
                var p = new TopicPartition(topic, 0);
                switch (step) {
                    case "create" -> admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
                    case "wait" -> Thread.sleep(25000);
                    case "fill" -> {
                        try (var out = new KafkaProducer<>(server, new StringSerializer(), new StringSerializer())) {
                            for (int i = 0; i < 100; i++) out.send(new ProducerRecord<>(topic, "record")).get();
                        }
                    }
                    case "count" -> {
                        long first = admin.listOffsets(Map.of(p, OffsetSpec.earliest())).partitionResult(p).get().offset();
                        long end = admin.listOffsets(Map.of(p, OffsetSpec.latest())).partitionResult(p).get().offset();
                        System.out.println(topic + " " + (end - first));
                    }
                }
            }
        }
    }
}
JAVA
# Starts the node, takes some steps, and stops it cleanly.
run() {
  java -Xmx512m -cp 'lib/*' kafka.Kafka node.properties >>node.log 2>&1 &
  echo $! > node.pid
  java -cp 'lib/*' Topics.java "$@" 2>/dev/null
  sleep 2
  kill "$(cat node.pid)"
  wait || true
}

java -cp 'lib/*' kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c node.properties >/dev/null 2>&1
run create fill
rm -r data/__cluster_metadata-0
run create
for partition in data/with-indexes-0 data/without-indexes-0; do
  cp $partition/partition.metadata $partition.*-stray/
  rm -r $partition
  mv $partition.*-stray $partition
done
rm data/without-indexes-0/*index
run count wait count | tee seen
cat > expected <<'SEEN'
with-indexes 100
without-indexes 100
with-indexes 0
without-indexes 100
SEEN
diff expected seen
