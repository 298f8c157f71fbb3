#!/bin/sh
# Kafka 4.3.1: a controller that has truncated its metadata log misses the next change of voters.
#
# The leader of a dynamic quorum appends records that are never committed, loses its leadership and truncates them.
# Then a voter is removed. You would expect every controller that replicates this change to apply it. The former leader
# stores the record but does not apply it, because the record has an offset that the log had used before the truncation.
# Its later snapshots still list three voters, while those of the new leader list two.
#
# Seen with three controllers on Java 17.
# Requires java, mvn, Maven Central and ports 19241 to 19243. Exit status 0 means that the behavior is unchanged.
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
stop() {
  kill "$(cat "$1.pid")"
  wait "$(cat "$1.pid")" || true
  rm "$1.pid"
}

cat > Quorum.java <<'JAVA'
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.resource.*;

/** Usage: Quorum NODE leader, or Quorum NODE append FOLLOWER_PID... */
public class Quorum {
    public static void main(String[] args) throws Exception {
        Admin admin = Admin.create(Map.of("bootstrap.controllers", "localhost:1924" + args[0]));
        if (args[1].equals("leader")) {
            System.out.println(admin.describeMetadataQuorum().quorumInfo().get().leaderId());
            System.exit(0);
        }

        // The first request opens the connection. The second reaches a leader without followers.
        admin.createAcls(acls(1)).all().get();
        for (int i = 2; i < args.length; i++) {
            ProcessHandle.of(Long.parseLong(args[i])).orElseThrow().destroyForcibly();
        }
        Thread.sleep(500);
        admin.createAcls(acls(1000));
        Thread.sleep(4000);
        System.exit(0);
    }

    static List<AclBinding> acls(int count) {
        var entry = new AccessControlEntry("User:reader", "*", AclOperation.READ, AclPermissionType.ALLOW);
        var acls = new ArrayList<AclBinding>();
        for (int i = 0; i < count; i++) {
            acls.add(new AclBinding(new ResourcePattern(ResourceType.TOPIC, "topic" + i, PatternType.LITERAL), entry));
        }
        return acls;
    }
}
JAVA
quorum() { $jvm Quorum.java "$@" 2>/dev/null; }

# Prints a fixed directory ID for a node ID.
directory() { echo "b2ludGVyLWRpcmVjdG9y$1A"; }

initial=$(for id in 1 2 3; do echo "$id@localhost:1924$id:$(directory $id)"; done | paste -s -d , -)
for id in 1 2 3; do
  cat > $id.properties <<CONF
process.roles=controller
node.id=$id
listeners=CONTROLLER://localhost:1924$id
log.dirs=$work/$id
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=localhost:19241,localhost:19242,localhost:19243
controller.quorum.fetch.timeout.ms=6000
metadata.log.max.snapshot.interval.ms=5000
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
CONF
  $jvm kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c $id.properties \
    --initial-controllers "$initial" >/dev/null 2>&1
done
for id in 1 2 3; do launch $id; done
for id in 1 2 3; do ready $id; done

# Leave the leader with uncommitted records, and pause it while the other controllers elect a new leader.
old=$(quorum 1 leader)
a=$((old % 3 + 1))
b=$((a % 3 + 1))
quorum "$old" append "$(cat $a.pid)" "$(cat $b.pid)"
kill -STOP "$(cat "$old.pid")"
launch $a
launch $b
ready $a
ready $b
kill -CONT "$(cat "$old.pid")"
await grep -q 'Truncated to offset' "$old.log"

new=$(quorum $a leader)
removed=$((6 - old - new))
$jvm org.apache.kafka.tools.MetadataQuorumCommand --bootstrap-controller "localhost:1924$new" \
  remove-controller --controller-id $removed --controller-directory-id "$(directory $removed)" >/dev/null 2>&1

# Of two further snapshots, at least the second began after the change.
newest_snapshot() { find "$1" -name '0*.checkpoint' | sort | tail -n 1; }
has_snapshot_after() { [ "$(newest_snapshot "$1")" != "$2" ]; }
for id in "$old" "$new" "$old" "$new"; do await has_snapshot_after "$id" "$(newest_snapshot "$id")"; done

# voters FILE: counts the voters in the file's last voters record.
voters() {
  $jvm org.apache.kafka.tools.DumpLogSegments --cluster-metadata-decoder --files "$1" 2>/dev/null |
    grep KRaftVoters | tail -n 1 | grep -o '"voterId"' | grep -c .
}
segment=__cluster_metadata-0/00000000000000000000.log
{
  echo "new leader: $(voters "$new/$segment") voters in the log, $(voters "$(newest_snapshot "$new")") in the snapshot"
  echo "old leader: $(voters "$old/$segment") voters in the log, $(voters "$(newest_snapshot "$old")") in the snapshot"
} | tee seen
diff - seen <<'SEEN'
new leader: 2 voters in the log, 2 in the snapshot
old leader: 2 voters in the log, 3 in the snapshot
SEEN
