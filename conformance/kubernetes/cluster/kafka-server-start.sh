#!/bin/sh
# Starts Kafka in the stand-in image. Like Kafka's script of the same name, it needs a writable
# LOG_DIR for the JVM's garbage collection log. The other JVM options save processor time.
log_dir=${LOG_DIR:-/opt/kafka/logs}
mkdir -p "$log_dir"

# shellcheck disable=SC2086 # each variable is a list of options
exec java ${KAFKA_HEAP_OPTS:--Xmx1g} ${KAFKA_LOG4J_OPTS:--Dlog4j2.level=INFO} $KAFKA_OPTS \
  "-Xlog:gc:file=$log_dir/kafkaServer-gc.log" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData \
  --enable-native-access=ALL-UNNAMED -cp '/opt/kafka/libs/*' kafka.Kafka "$@"
