x-common: &common
  CLUSTER_ID: '4L6g3nShT-eMCtK--X86sw'
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@controller-1:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
services:
  controller-1:
    image: apache/kafka:3.9.1
    environment:
      <<: *common
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: controller
      KAFKA_LISTENERS: CONTROLLER://:9093
      KAFKA_HEAP_OPTS: -Xmx512m
  kafka-1:
    image: ${REGISTRY:-docker.io}/apache/kafka:${TAG-3.9.1}
    environment:
      - CLUSTER_ID=4L6g3nShT-eMCtK--X86sw
      - KAFKA_NODE_ID=${ID:-2}
      - KAFKA_PROCESS_ROLES=broker
      - KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://${HOST_IP}:9092,HOST://localhost:29092
      - KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
      - KAFKA_CONTROLLER_QUORUM_VOTERS=1@controller-1:9093
      - KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
      - KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1
      - KAFKA_LISTENER_NAME_SASL__PLAINTEXT_SCRAM___SHA___256_SASL_JAAS_CONFIG=secret-here
  init:
    image: apache/kafka:3.9.1
    command: /opt/kafka/bin/kafka-topics.sh --create --topic t
    environment: {KAFKA_NODE_ID: 9}
  ui:
    image: provectuslabs/kafka-ui
    environment: {KAFKA_CLUSTERS_0_NAME: x}
