import java.io.IOException;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/**
 * Prints the name that Kafka gives to a subject. The first argument is the subject, and each further
 * argument is a value of ssl.principal.mapping.rules. The line is empty if no rule matches.
 */
public class PrincipalMapping {
    public static void main(String[] args) {
        for (int i = 1; i < args.length; i++) {
            try {
                System.out.println(SslPrincipalMapper.fromRules(args[i]).getName(args[0]));
            } catch (IOException noMatchingRule) {
                System.out.println();
            } catch (RuntimeException invalid) {
                System.out.println("invalid: " + invalid.getClass().getName());
            }
        }
    }
}
