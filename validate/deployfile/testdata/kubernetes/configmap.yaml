apiVersion: v1
kind: ConfigMap
metadata:
  name: kafka
data:
  server.properties: |
    # the broker
    process.roles=broker,controller
    node.id=1

    controller.quorum.voters=1@a:9093
    controller.listener.names=CONTROLLER
    listeners=PLAINTEXT://:9092,CONTROLLER://:9093
  folded.properties: "process.roles=controller\nnode.id=2\ncontroller.quorum.voters=2@b:9093\ncontroller.listener.names=C\nlisteners=C://:9093\nlistener.security.protocol.map=C:PLAINTEXT\n"
  template.properties: |
    process.roles=broker
    node.id=${ID}
  partial.properties: |
    process.roles=broker
  log4j.properties: |
    log4j.rootLogger=INFO
