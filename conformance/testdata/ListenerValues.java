import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.TreeSet;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.network.ChannelBuilders;
import org.apache.kafka.common.network.ListenerName;

/**
 * Prints Kafka's verdict on several values of every server key behind several listener prefixes.
 * The argument is the file to which each setting is added. kraft/config/testdata/README.md
 * describes the output.
 */
public class ListenerValues {
    static final List<String> VALUES = List.of("not valid", "", "-2", "0", "1", "99999999999", "true", "a,,b");
    static final List<String> PREFIXES = List.of(
        "listener.name.internal.", "listener.name.internal.plain.",
        "listener.name.client.", "listener.name.client.plain.", "listener.name.client.a.b.",
        "listener.name.other.");

    /** The listeners in the file. */
    static final List<String> LISTENERS = List.of("INTERNAL", "CLIENT", "CONTROLLER");

    public static void main(String[] args) throws Exception {
        Properties base = new Properties();
        base.load(Files.newBufferedReader(Path.of(args[0])));

        // Every listener reads its settings through this method, whatever its protocol is.
        Method readSettings = ChannelBuilders.class.getDeclaredMethod(
            "channelBuilderConfigs", AbstractConfig.class, ListenerName.class);
        readSettings.setAccessible(true);

        System.out.println("prefixes\t" + String.join("\t", PREFIXES));
        System.out.println("values\t" + String.join("\t", VALUES));
        for (String key : new TreeSet<>(KafkaConfig.configDef().names())) {
            StringBuilder row = new StringBuilder(key);
            for (String value : VALUES) {
                row.append('\t');
                for (String prefix : PREFIXES) {
                    Properties props = (Properties) base.clone();
                    props.setProperty(prefix + key, value);
                    row.append(judge(props, readSettings));
                }
            }
            System.out.println(row);
        }
    }

    static char judge(Properties props, Method readSettings) throws Exception {
        KafkaConfig config;
        try {
            config = new KafkaConfig(props, false);
        } catch (ConfigException | IllegalArgumentException e) {
            return 'C';
        }

        try {
            for (String listener : LISTENERS) {
                readSettings.invoke(null, config, new ListenerName(listener));
            }
        } catch (InvocationTargetException e) {
            if (e.getCause() instanceof ConfigException) {
                return 'L';
            }
            throw e;
        }
        return '-';
    }
}
