# What helm template makes of Bitnami's chart, as far as it matters.
apiVersion: v1
kind: ConfigMap
metadata: {name: kafka-controller-configuration, namespace: dev}
data:
  server.properties: |-
    # Listeners configuration
    listeners=CLIENT://:9092,INTERNAL://:9094,CONTROLLER://:9093
    advertised.listeners=CLIENT://advertised-address-placeholder:9092,INTERNAL://advertised-address-placeholder:9094
    listener.security.protocol.map=CLIENT:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
    process.roles=controller,broker
    #node.id=
    controller.listener.names=CONTROLLER
    controller.quorum.voters=0@kafka-controller-0.kafka-controller-headless.dev.svc.cluster.local:9093,1@kafka-controller-1.kafka-controller-headless.dev.svc.cluster.local:9093
    log.dir=/bitnami/kafka/data
    inter.broker.listener.name=INTERNAL
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kafka-controller, namespace: dev}
spec:
  replicas: 2
  serviceName: kafka-controller-headless
  template:
    spec:
      initContainers:
        - name: prepare-config
          image: registry-1.docker.io/bitnami/kafka:4.0.0-debian-12-r10
          env:
            - {name: KAFKA_MIN_ID, value: "0"}
      containers:
        - name: kafka
          image: registry-1.docker.io/bitnami/kafka:4.0.0-debian-12-r10
          env:
            - {name: KAFKA_HEAP_OPTS, value: -Xmx1024m}
            - {name: KAFKA_KRAFT_CLUSTER_ID, valueFrom: {secretKeyRef: {name: kafka-kraft, key: cluster-id}}}
          volumeMounts:
            - {name: data, mountPath: /bitnami/kafka}
            - {name: kafka-config, mountPath: /opt/bitnami/kafka/config/server.properties, subPath: server.properties}
      volumes:
        - {name: kafka-configmaps, configMap: {name: kafka-controller-configuration}}
        - {name: kafka-config, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: shared}
data:
  server.properties: |
    process.roles=controller
    controller.quorum.voters=5@a-0:9093
    controller.listener.names=CONTROLLER
    listeners=CONTROLLER://:9093
---
apiVersion: v1
kind: Pod
metadata: {name: a}
spec:
  containers:
    - image: apache/kafka:4.1.0
      env: [{name: KAFKA_NODE_ID, value: "5"}]
      volumeMounts: [{name: c, mountPath: /mnt/shared/config}]
  volumes: [{name: c, projected: {sources: [{configMap: {name: shared}}]}}]
