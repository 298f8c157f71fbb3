apiVersion: v1
kind: ConfigMap
metadata: {name: common}
data:
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kafka, namespace: prod}
spec:
  replicas: 2
  template:
    spec:
      containers:
        - name: kafka
          image: apache/kafka:4.0.0
          envFrom:
            - configMapRef: {name: common}
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: KAFKA_NODE_ID
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            - name: KAFKA_CONTROLLER_QUORUM_VOTERS
              value: 0@kafka-0.kafka:9093,1@kafka-1.kafka:9093
            - name: KAFKA_LISTENERS
              value: PLAINTEXT://:9092,CONTROLLER://:9093
            - name: KAFKA_ADVERTISED_LISTENERS
              value: PLAINTEXT://$(POD).kafka:9092
            - name: KAFKA_SSL_KEYSTORE_PASSWORD
              valueFrom: {secretKeyRef: {name: s, key: p}}
        - name: exporter
          image: danielqsj/kafka-exporter
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: lost}
spec:
  template:
    spec:
      containers:
        - image: confluentinc/cp-kafka:8.0.0
          env:
            - name: KAFKA_PROCESS_ROLES
              valueFrom: {secretKeyRef: {name: s, key: p}}
---
apiVersion: v1
kind: Pod
metadata: {name: alone}
spec:
  containers:
    - image: apache/kafka
      envFrom: [{secretRef: {name: hidden}}]
      env: [{name: KAFKA_NODE_ID, value: "3"}]
