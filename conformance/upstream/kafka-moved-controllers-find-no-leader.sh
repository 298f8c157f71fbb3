#!/bin/sh
# Kafka 4.3.1: controllers that all move to new addresses never elect a leader again, although every file has the new addresses.
#
# In a dynamic quorum a file names the controllers in controller.quorum.bootstrap.servers. One would expect that controllers look for each other there, as
# brokers do, and as they do themselves when they join. But those that vote ask for votes only at the addresses in their metadata log, and these
# change only while a controller leads. So a cluster that is restored on other machines, or whose services were renamed, waits without an ERROR.
# It comes back when the old addresses lead to the controllers once more; moved one after the other, they write down where they are.
#
# Seen with two controllers on Java 17. Needs java, mvn, Maven Central and the ports 19791, 19792, 19796 and 19797. Exit status 0: it is still so.
set -eu
work=$(mktemp -d)
trap 'kill -9 $(cat "$work"/*.pid 2>/dev/null) 2>/dev/null; sleep 1; rm -rf "$work"' EXIT
cd "$work"
cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>finding</groupId><artifactId>moved</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.3.1</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

# configure PORT1 PORT2: says in both files where the two controllers are
configure() {
  for id in 1 2; do
    eval "port=\$$id"
    cat > $id.properties <<CONF
node.id=$id
process.roles=controller
listeners=CONTROLLER://localhost:$port
controller.quorum.bootstrap.servers=localhost:$1,localhost:$2
controller.listener.names=CONTROLLER
log.dirs=$work/$id
CONF
  done
}
# start NAME: starts both, with a log for each
start() {
  for id in 1 2; do
    java -Xmx256m -cp 'lib/*' kafka.Kafka $id.properties >"$1$id.log" 2>&1 &
    echo $! > $id.pid
  done
}
stop() { kill -9 $(cat 1.pid 2.pid); rm 1.pid 2.pid; }
leads='Completed transition to Leader'

configure 19791 19792
for id in 1 2; do
  java -cp 'lib/*' kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c $id.properties \
    --initial-controllers 1@localhost:19791:xaULa2YdQyqTqIw40yRZlQ,2@localhost:19792:AyKyxb57SKefmlvEoiTdug >/dev/null 2>&1
done
start first
until grep -qs "$leads" first1.log first2.log; do sleep 0.5; done
echo 'They have a leader. Now both move to other ports:'
stop

configure 19796 19797
start moved
until [ "$(grep -cs 'Completed transition to Prospective' moved1.log)" -ge 8 ]; do sleep 0.5; done
grep -ho 'Connection to node 2 (.*) could not be established' moved1.log | tail -1 | tee asked
grep -q ':19792)' asked
if grep -q "$leads" moved1.log moved2.log; then exit 1; fi
echo 'After eight attempts nobody leads. At the old ports:'
stop

configure 19791 19792
start back
until grep -hs "$leads" back1.log back2.log | cut -d'(' -f1 | grep .; do sleep 0.5; done
