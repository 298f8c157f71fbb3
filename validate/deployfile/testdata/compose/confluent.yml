services:
  base:
    image: confluentinc/cp-kafka:7.9.0
    environment: &base
      CLUSTER_ID: MkU3OEVBNTcwNTJENDM2Qk
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@one:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: SSL://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: SSL://one:9092
      KAFKA_INTER_BROKER_LISTENER_NAME: SSL
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: SSL:SSL,CONTROLLER:PLAINTEXT
      KAFKA_SSL_KEYSTORE_FILENAME: one.jks
      KAFKA_SSL_KEYSTORE_CREDENTIALS: creds
      KAFKA_SSL_KEY_CREDENTIALS: creds
    env_file: node.env
  one:
    extends: base
    volumes: [one:/var/lib/kafka]
  spare:
    extends: base
    profiles: [never]
  two:
    extends: {service: base, file: other.yml}
  three:
    image: mirror.example:5000/confluentinc/cp-server@sha256:00
    environment:
      KAFKA_NODE_ID: ${NODE_ID?set it}
      KAFKA_PROCESS_ROLES: broker
  four:
    image: confluentinc/cp-kafka:7.9.0
    command: bash -c 'export KAFKA_NODE_ID=4; /etc/confluent/docker/run'
    environment:
      KAFKA_PROCESS_ROLES: broker
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@one:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
