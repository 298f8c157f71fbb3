#!/bin/sh
# Runs the Kafka tool under whose name this script is installed in the stand-in image. Like
# Kafka's scripts, it uses the heap and the logging options of the environment.
case ${0##*/} in
  kafka-cluster.sh) class=ClusterTool ;;
  kafka-leader-election.sh) class=LeaderElectionCommand ;;
  kafka-reassign-partitions.sh) class=reassign.ReassignPartitionsCommand ;;
  kafka-topics.sh) class=TopicCommand ;;
esac

# shellcheck disable=SC2086 # each variable is a list of options
exec java ${KAFKA_HEAP_OPTS:--Xmx256m} $KAFKA_LOG4J_OPTS -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData \
  -cp '/opt/kafka/libs/*' "org.apache.kafka.tools.$class" "$@"
