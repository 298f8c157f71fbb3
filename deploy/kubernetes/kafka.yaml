# A Kafka cluster of three nodes, each of which is a broker and a controller.
# Requires Kubernetes 1.28 or later. For the commands that deploy it, see docs/how-to/deploy.md.
# To add capacity, use brokers.yaml.
#
# The listeners have no encryption or authentication.
apiVersion: v1
kind: ConfigMap
metadata:
  name: kafka
data:
  server.properties: |
    process.roles=broker,controller
    # Each pod overrides node.id and advertised.listeners.
    node.id=0
    controller.quorum.bootstrap.servers=kafka-0.kafka:9093,kafka-1.kafka:9093,kafka-2.kafka:9093
    controller.quorum.auto.join.enable=true
    controller.listener.names=CONTROLLER
    listeners=PLAINTEXT://:9092,CONTROLLER://:9093
    # Kafka fails to start if a log directory contains lost+found, so do not use the volume's root.
    log.dirs=/var/lib/kafka/data/kafka-logs
    # Keep up to 4 GiB of metadata history for investigating incidents. Lower the limit if you shrink the volume.
    metadata.max.retention.bytes=4294967296
    auto.create.topics.enable=false
    default.replication.factor=3
    min.insync.replicas=2
    offsets.topic.replication.factor=3
    transaction.state.log.replication.factor=3
    transaction.state.log.min.isr=2
  # Send all messages to the pod's log instead of to files.
  log4j2.properties: |
    appender.console.type=Console
    appender.console.name=console
    appender.console.layout.type=PatternLayout
    appender.console.layout.pattern=[%d] %p %m (%c)%n
    rootLogger.level=INFO
    rootLogger.appenderRef.console.ref=console
---
apiVersion: v1
kind: Service
metadata:
  name: kafka
spec:
  clusterIP: None
  publishNotReadyAddresses: true # the controllers must reach each other before they can become ready
  selector:
    app: kafka
  ports:
    - name: broker
      port: 9092
    - name: controller
      port: 9093
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kafka
spec:
  maxUnavailable: 1
  selector:
    matchExpressions: # one budget for both StatefulSets, because a partition can have replicas in both
      - key: app
        operator: In
        values: [kafka, kafka-broker]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kafka
spec:
  serviceName: kafka
  replicas: 3 # do not scale: every pod is a voter
  podManagementPolicy: Parallel # after an outage, no pod is ready until a majority is running
  minReadySeconds: 30 # a pod is ready before its replicas are in sync, so an update must pause after each pod
  selector:
    matchLabels:
      app: kafka
  template:
    metadata:
      labels:
        app: kafka
    spec:
      # A node that has lost its quorum uses the whole period. Increase it if brokers need longer to shut down.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000 # makes a new volume writable
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchExpressions:
                    - key: app
                      operator: In
                      values: [kafka, kafka-broker]
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway # if you have three zones, use DoNotSchedule
          labelSelector:
            matchLabels:
              app: kafka
      initContainers:
        # Provides kraftctl for the readiness probe.
        - name: install
          image: ghcr.io/kraftctl/kraftctl:0.0.0
          args: [install, /opt/kraftctl]
          # The values for Kafka's container. Init containers do not add to them, because they run before Kafka.
          # Keep the limit at least twice the heap: it also covers the page cache and the readiness probe.
          resources: &resources
            requests:
              cpu: 100m
              memory: 1536Mi
            limits:
              memory: 2Gi
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext: &restricted
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: kraftctl
              mountPath: /opt/kraftctl
        # Blocks a pod that was added by scaling. It would become a voter, and stay registered after its removal.
        - name: check-voter
          image: apache/kafka:4.3.1
          command:
            - sh
            - -c
            - |
              grep -q "^controller.quorum.bootstrap.servers=.*$POD_NAME[.]" /etc/kafka-config/server.properties && exit
              echo "$POD_NAME is not in controller.quorum.bootstrap.servers; scale kafka-broker instead of kafka"
              exit 1
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          resources: *resources
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext: *restricted
          volumeMounts:
            - name: config
              mountPath: /etc/kafka-config
        # Formats an empty volume, and blocks the start if it detects that data would be lost.
        - name: ensure
          image: ghcr.io/kraftctl/kraftctl:0.0.0
          args:
            - ensure
            - --config=/etc/kafka-config/server.properties
            - --set=node.id=$(NODE_ID)
            - --set=advertised.listeners=$(ADVERTISED_LISTENERS)
            - --kafka-version=4.3
            - --cluster-id=auto
            - --first-voter=0
            - --first-deployment-until=$(FIRST_DEPLOYMENT_UNTIL)
            - --wait=2m
          env:
            - &node-id
              name: NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            - &namespace
              name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - &advertised-listeners
              name: ADVERTISED_LISTENERS
              value: PLAINTEXT://kafka-$(NODE_ID).kafka.$(NAMESPACE).svc:9092,CONTROLLER://kafka-$(NODE_ID).kafka:9093
            # This ConfigMap is not part of this file, so that applying the file again cannot move the deadline.
            - name: FIRST_DEPLOYMENT_UNTIL
              valueFrom:
                configMapKeyRef:
                  name: kafka-first-deployment
                  key: until
          resources: *resources
          terminationMessagePolicy: FallbackToLogsOnError # shows a refusal in "kubectl describe pod"
          securityContext: *restricted
          volumeMounts:
            - name: config
              mountPath: /etc/kafka-config
            - name: data
              mountPath: /var/lib/kafka/data
            - name: tmp
              mountPath: /tmp
      containers:
        - name: kafka
          image: apache/kafka:4.3.1
          command: [/opt/kafka/bin/kafka-server-start.sh]
          args:
            - /etc/kafka-config/server.properties
            - --override
            - node.id=$(NODE_ID)
            - --override
            - advertised.listeners=$(ADVERTISED_LISTENERS)
          env:
            - *node-id
            - *namespace
            - *advertised-listeners
            - name: KAFKA_HEAP_OPTS
              value: -Xmx1g
            - name: KAFKA_LOG4J_OPTS
              value: -Dlog4j2.configurationFile=/etc/kafka-config/log4j2.properties
            - name: LOG_DIR # for the JVM's garbage collection log
              value: /tmp
          ports:
            - name: broker
              containerPort: 9092
            - name: controller
              containerPort: 9093
          resources: *resources
          # Do not use this check as a liveness or startup probe: it fails on all nodes when the quorum is lost.
          # A probe cannot refer to $(NODE_ID), so kraftctl reads the node ID from meta.properties.
          readinessProbe:
            exec:
              command: [/opt/kraftctl/kraftctl, ready, --config=/etc/kafka-config/server.properties, --timeout=3s]
            timeoutSeconds: 5
            periodSeconds: 5
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext: *restricted
          volumeMounts:
            - name: config
              mountPath: /etc/kafka-config
            # The image declares this path as a VOLUME, which would hide a claim that is mounted at /var/lib/kafka.
            - name: data
              mountPath: /var/lib/kafka/data
            - name: kraftctl
              mountPath: /opt/kraftctl
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: kafka
        - name: kraftctl
          emptyDir: {}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 100Gi
