#!/bin/sh
# Kafka 4.3.1: min.insync.replicas=2 in the server.properties of every broker has no effect on a new cluster. Topics get 1.
#
# One would expect the value of the brokers, as in every release up to 4.0. But a new cluster keeps eligible leader replicas (KIP-966), and
# then its active controller writes a value for the whole cluster when it first starts: that of the controller's own server.properties, where
# nobody sets it, else 1. It is dynamic, so it counts more than all files. Nothing is logged on the brokers, and acks=all then confirms
# records that exist once.
#
# Seen with one dedicated controller and one broker, Kafka 4.3.1 on Java 17. Needs java, mvn, Maven Central and the ports 19092 and 19093.
# Exit status 0: it is still so.
set -eu
work=$(mktemp -d)
trap 'kill $(cat "$work"/*.pid 2>/dev/null) 2>/dev/null; sleep 2; rm -rf "$work"' EXIT
cd "$work"
cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>finding</groupId><artifactId>isr</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.3.1</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

cat > common <<'CONF'
controller.quorum.voters=1@localhost:19093
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
CONF
{ cat common; printf 'process.roles=controller\nnode.id=1\nlisteners=CONTROLLER://localhost:19093\nlog.dirs=%s/c\n' "$work"; } > controller.properties
{ cat common; printf 'process.roles=broker\nnode.id=2\nlisteners=PLAINTEXT://localhost:19092\nlog.dirs=%s/b\nmin.insync.replicas=2\n' "$work"; } > broker.properties
for node in controller broker; do
  java -cp 'lib/*' kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c $node.properties >/dev/null 2>&1
  java -Xmx512m -cp 'lib/*' kafka.Kafka $node.properties >$node.log 2>&1 &
  echo $! > $node.pid
done

cat > Ask.java <<'JAVA'
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.config.ConfigResource;

/** Makes a topic, and prints its min.insync.replicas with all places that have a value, the one that counts first. */
public class Ask {
    public static void main(String[] a) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", "localhost:19092", "default.api.timeout.ms", "120000"))) {
            admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
            ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, "t");
            var all = admin.describeConfigs(List.of(topic), new DescribeConfigsOptions().includeSynonyms(true)).all().get();
            for (var s : all.get(topic).get("min.insync.replicas").synonyms()) System.out.println(s.source() + " " + s.value());
        }
    }
}
JAVA
java -cp 'lib/*' Ask.java 2>/dev/null | tee seen
cat > expected <<'SEEN'
DYNAMIC_DEFAULT_BROKER_CONFIG 1
STATIC_BROKER_CONFIG 2
DEFAULT_CONFIG 1
SEEN
diff expected seen
