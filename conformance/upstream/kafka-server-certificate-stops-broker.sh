#!/bin/sh
# Kafka 4.3.1: a broker does not start with a certificate that is for servers only, even though client certificates are optional and nobody connects.
#
# One would expect ssl.client.auth=requested to be harmless: a client may show a certificate or not, and the broker is a server. But before it
# opens the listener of the brokers, Kafka connects to it within its own process, with its own certificate as the client's. When that lacks the
# extended key usage clientAuth, the process exits. A running broker takes the same certificate without a word when it is renewed on the disk:
# it is the next restart that fails, on one broker after the other.
#
# Public authorities had both usages in their certificates for years, and leave clientAuth out since 2026: letsencrypt.org/2025/05/14.
#
# Seen with one combined node, Kafka 4.3.1 on Java 17. Needs java, keytool, mvn, Maven Central and the ports 19192 and 19193.
# Exit status 0: it is still so.
set -eu
work=$(mktemp -d)
trap 'kill $(cat "$work"/pid) 2>/dev/null || true; sleep 2; rm -rf "$work"' EXIT
cd "$work"
cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>finding</groupId><artifactId>usage</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.3.1</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

key() { keytool "$@" -storetype PKCS12 -storepass example-only >/dev/null 2>&1; }
key -genkeypair -alias ca -keyalg RSA -dname CN=authority -ext bc:c -keystore ca.p12
key -exportcert -alias ca -keystore ca.p12 -rfc -file ca.pem
key -importcert -noprompt -alias ca -file ca.pem -keystore trusted.p12

# try NAME USAGES: starts a broker whose certificate has these extended key usages
try() {
  key -genkeypair -alias node -keyalg RSA -dname CN=localhost -keystore "$1.p12"
  key -certreq -alias node -keystore "$1.p12" -file request
  key -gencert -alias ca -keystore ca.p12 -infile request -outfile node.pem -rfc -ext "eku=$2" -ext san=dns:localhost
  key -importcert -noprompt -alias ca -file ca.pem -keystore "$1.p12"
  key -importcert -noprompt -alias node -file node.pem -keystore "$1.p12"
  cat > "$1.properties" <<CONF
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@localhost:19193
listeners=SSL://localhost:19192,CONTROLLER://localhost:19193
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,SSL:SSL
inter.broker.listener.name=SSL
log.dirs=$work/$1
ssl.client.auth=requested
ssl.keystore.type=PKCS12
ssl.keystore.location=$work/$1.p12
ssl.keystore.password=example-only
ssl.truststore.type=PKCS12
ssl.truststore.location=$work/trusted.p12
ssl.truststore.password=example-only
CONF
  java -cp 'lib/*' kafka.tools.StorageTool format -t 4L6g3nShT-eMCtK--X86sw -c "$1.properties" >/dev/null 2>&1
  java -Xmx512m -cp 'lib/*' kafka.Kafka "$1.properties" >"$1.log" 2>&1 &
  echo $! > pid
  until grep -qs 'Kafka Server started' "$1.log" || ! kill -0 "$(cat pid)" 2>/dev/null; do sleep 0.2; done
  echo "$2: $(grep -o -m 1 -e 'Kafka Server started' -e 'Extended key usage does not permit use for TLS client authentication' "$1.log")"
  kill "$(cat pid)" 2>/dev/null || true
  wait "$(cat pid)" || true
}
{ try both serverAuth,clientAuth; try server serverAuth; } | tee seen
cat > expected <<'SEEN'
serverAuth,clientAuth: Kafka Server started
serverAuth: Extended key usage does not permit use for TLS client authentication
SEEN
diff expected seen
