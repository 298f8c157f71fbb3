#!/bin/sh
# Kafka 4.3.1, sasl.jaas.config: option values may be written without quotes, but whether one works depends on its first character.
#
#   password=secret1    is read as "secret1"
#   password=1secret    "Value not specified for key 'password' in JAAS config"
#   password=2026       the same
#   path=/etc/token     "Value not specified for key 'path' in JAAS config": a slash begins a comment
#
# One would expect all four to work, or none: the same words in a JAAS file of Java's own are all refused for the missing quotes. Kafka reads
# the setting with java.io.StreamTokenizer, which takes what begins with a digit for a number, and what follows a slash for a comment: neither is text.
# So a password from a generator works in one deployment, and the same template fails in the next.
#
# Seen with kafka-clients 4.3.1 on Java 17. Needs java, mvn and Maven Central. Exit status 0: it still does so.
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>finding</groupId><artifactId>jaas</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>4.3.1</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib
cat > Login.java <<'JAVA'
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;

/** Makes an admin client, which connects to nobody here, with a login whose last option is given. */
public class Login {
    public static void main(String[] options) {
        for (String option : options) {
            String login = "org.apache.kafka.common.security.plain.PlainLoginModule required username=app password=x " + option + ";";
            try (Admin client = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:1", "security.protocol", "SASL_PLAINTEXT", "sasl.mechanism", "PLAIN", "sasl.jaas.config", login))) {
                System.out.println(option + " is accepted");
            } catch (Exception e) {
                Throwable cause = e;
                while (cause.getCause() != null) cause = cause.getCause();
                System.out.println(option + " is refused: " + cause.getMessage());
            }
        }
    }
}
JAVA
java -cp 'lib/*' Login.java password=secret1 password=1secret password=2026 'password="2026"' path=/etc/token 2>/dev/null | grep ' is ' | tee seen
cat > expected <<'SEEN'
password=secret1 is accepted
password=1secret is refused: Value not specified for key 'password' in JAAS config
password=2026 is refused: Value not specified for key 'password' in JAAS config
password="2026" is accepted
path=/etc/token is refused: Value not specified for key 'path' in JAAS config
SEEN
diff expected seen
