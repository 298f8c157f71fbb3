# A Kafka cluster of one node, for development and tests.
# The variables come from a .env file; for the commands that create it, see docs/how-to/deploy.md.
name: kafka

services:
  # Provides kraftctl for the health check.
  install:
    image: ${KRAFTCTL_IMAGE:?set it in .env}
    command: [install, /opt/kraftctl]
    user: "0:0" # a new volume belongs to root
    volumes:
      - kraftctl:/opt/kraftctl

  # Formats an empty volume, and blocks the start if it detects that data would be lost.
  ensure:
    image: ${KRAFTCTL_IMAGE:?set it in .env}
    command:
      - ensure
      - --config=/etc/kafka-config/server.properties
      - --kafka-version=4.3
      - --cluster-id=auto
      - --first-voter=1
      - --first-deployment-until=${FIRST_DEPLOYMENT_UNTIL:?set it in .env}
    user: "1000:1000" # the user of apache/kafka
    volumes:
      - ./server.properties:/etc/kafka-config/server.properties:ro
      - data:/var/lib/kafka/data

  kafka:
    image: apache/kafka:4.3.1
    hostname: kafka
    command: [/opt/kafka/bin/kafka-server-start.sh, /etc/kafka-config/server.properties]
    depends_on:
      install:
        condition: service_completed_successfully
      ensure:
        condition: service_completed_successfully
    ports:
      - 127.0.0.1:29092:29092
    healthcheck:
      test: [CMD, /opt/kraftctl/kraftctl, ready, --config=/etc/kafka-config/server.properties]
      start_period: 2m
      interval: 5s
      timeout: 10s
    stop_grace_period: 1m
    volumes:
      - ./server.properties:/etc/kafka-config/server.properties:ro
      - data:/var/lib/kafka/data
      - kraftctl:/opt/kraftctl:ro

volumes:
  data:
  kraftctl:
