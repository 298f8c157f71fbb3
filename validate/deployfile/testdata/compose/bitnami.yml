services:
  kafka:
    image: bitnamilegacy/kafka:4.0.0-debian-12-r1
    volumes: [data:/bitnami]
    environment:
      - KAFKA_KRAFT_CLUSTER_ID=MkU3OEVBNTcwNTJENDM2Qk
      - KAFKA_CFG_NODE_ID=7
      - KAFKA_NODE_ID=0
      - KAFKA_CFG_PROCESS_ROLES=controller,broker
      - KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:9092,CONTROLLER://:9093
      - KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
      - KAFKA_CFG_INTER_BROKER_LISTENER_NAME=SASL_PLAINTEXT
      - KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL=PLAIN
      - KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@kafka:9093
      - KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER
      - KAFKA_CFG_ADVERTISED_LISTENERS=SASL_PLAINTEXT://kafka:9092
  mounted:
    image: bitnami/kafka
    volumes: ["./server.properties:/bitnami/kafka/config/server.properties:ro"]
    environment: {KAFKA_CFG_NODE_ID: 3}
  computed:
    image: bitnami/kafka:3.9
    environment: {KAFKA_CFG_PROCESS_ROLES: broker, KAFKA_NODE_ID_COMMAND: hostname}
  custom:
    build: .
    environment: {KAFKA_CFG_PROCESS_ROLES: broker, KAFKA_CFG_NODE_ID: 5, KAFKA_CFG_LISTENERS: 'PLAINTEXT://:9092'}
