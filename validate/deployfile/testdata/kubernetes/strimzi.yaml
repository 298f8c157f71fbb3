apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata:
  name: controller
  labels: {strimzi.io/cluster: my}
spec:
  replicas: 2
  roles: [controller]
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata:
  name: broker
  labels: {strimzi.io/cluster: my}
spec:
  replicas: 1
  roles:
    - broker
---
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: my}
spec:
  kafka:
    version: 4.0.0
    listeners:
      - {name: plain, port: 9092, type: internal, tls: false}
      - name: tls
        port: 9093
        tls: true
        authentication: {type: scram-sha-512}
    config:
      offsets.topic.replication.factor: 3
      min.insync.replicas: 2
      log.dirs: /ignored
---
apiVersion: kafka.strimzi.io/v1beta2
kind: Kafka
metadata: {name: lonely}
spec: {kafka: {version: 3.9.0}}
