#!/bin/sh
# Kafka 4.3.1, kafka.docker.KafkaDockerWrapper, which the apache/kafka image runs before every start. The image continues
# if the wrapper succeeds or prints "already formatted". Two valid setups get neither:
#
#   dynamic   A controller of a dynamic quorum whose disk Kafka's own tool has formatted with --standalone. The wrapper
#             demands a quorum flag, which the image cannot pass, before it looks at the disk:
#             "Because controller.quorum.voters is not set on this controller, you must specify one of the following: ..."
#   jmx       The default configuration with KAFKA_JMX_PORT, which the image's start script reads to enable JMX. The wrapper
#             turns the variable into the setting jmx.port, and therefore drops the whole default file:
#             'Missing required configuration "process.roles" which has no default value.'
#
# The controls "static" (a formatted controller with static voters) and "default" (no variable) work.
#
# Seen with kafka_2.13 4.3.1 on Java 17; "dynamic" also with 3.9.2, 4.0.2, 4.1.2, 4.2.1 and 4.4.0. No server is started.
# Needs java, mvn and Maven Central. Exit status 0: it still does so.
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>finding</groupId><artifactId>image</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.3.1</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

export CLUSTER_ID=MkU3OEVBNTcwNTJENDM2Qg
voters=controller.quorum.voters=1@localhost:19093

# configure NAME QUORUM_SETTING writes the default file of one setup.
configure() {
  mkdir -p "$1/default" "$1/mounted" "$1/final"
  printf '%s\n' process.roles=controller node.id=1 listeners=CONTROLLER://localhost:19093 \
    controller.listener.names=CONTROLLER "log.dirs=$work/$1/data" "$2" > "$1/default/server.properties"
}
# format NAME [FLAG]
format() {
  java -cp 'lib/*' kafka.tools.StorageTool format -t $CLUSTER_ID -c "$1/default/server.properties" ${2-} >/dev/null 2>&1
}
# setup NAME [VARIABLE=VALUE] runs the wrapper, and prints its verdict.
setup() {
  env ${2-} java -cp 'lib/*' kafka.docker.KafkaDockerWrapper setup -D "$1/default" -M "$1/mounted" -F "$1/final" > "$1/out" 2>&1 || true
  echo "$1: $(grep -oE 'Formatting|already formatted|controller.quorum.voters is not set|Missing required configuration "[a-z.]*"' "$1/out" | sort -u)"
}

configure static $voters
configure dynamic controller.quorum.bootstrap.servers=localhost:19093
configure default $voters
configure jmx $voters
format static
format dynamic --standalone
{ setup static; setup dynamic; setup default; setup jmx KAFKA_JMX_PORT=9999; } | tee seen

cat > expected <<'SEEN'
static: already formatted
dynamic: controller.quorum.voters is not set
default: Formatting
jmx: Missing required configuration "process.roles"
SEEN
diff expected seen
