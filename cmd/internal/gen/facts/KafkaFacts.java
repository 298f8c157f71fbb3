import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.metadata.MetadataRecordType;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.server.common.Feature;
import org.apache.kafka.server.common.FeatureVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.config.ServerTopicConfigSynonyms;
import org.apache.kafka.storage.internals.log.LogConfig;

/** Prints as JSON what the Kafka release on the class path (4.2 or later) knows; "make facts" compares it with our tables. */
public class KafkaFacts {
    public static void main(String[] args) throws Exception {
        Properties build = new Properties();
        try (InputStream in = KafkaFacts.class.getResourceAsStream("/kafka/kafka-version.properties")) {
            build.load(in);
        }
        Map<String, Object> out = Map.of("version", build.getProperty("version"), "commit", build.getProperty("commitId"),
            "keys", keys(), "facts", facts());
        new ObjectMapper().writerWithDefaultPrettyPrinter().writeValue(System.out, out);
    }

    private static List<String> facts() throws Exception {
        List<String> facts = new ArrayList<>();
        for (MetadataVersion v : MetadataVersion.values())
            facts.add("metadata.version " + v.featureLevel() + " " + v + (v.isProduction() ? "" : " unstable"));
        for (Feature feature : Feature.PRODUCTION_FEATURES)
            for (FeatureVersion v : feature.featureVersions())
                if (v.featureLevel() > 0)
                    facts.add("feature " + feature.featureName() + " " + v.featureLevel()
                        + (feature.isProductionReady(v.featureLevel()) ? "" : " unstable"));
        for (MetadataRecordType type : MetadataRecordType.values())
            facts.add("record " + type + " up to version " + type.highestSupportedVersion());
        for (MetadataRecordType type : MetadataRecordType.values())
            addTaggedFields(facts, type.newMetadataRecord().getClass());
        for (String name : List.of("KRaftVersionRecord", "LeaderChangeMessage", "SnapshotFooterRecord", "SnapshotHeaderRecord", "VotersRecord"))
            addTaggedFields(facts, Class.forName("org.apache.kafka.common.message." + name));
        LogConfig.configNames().forEach(name -> facts.add("topic config " + name));
        GroupConfig.configNames().forEach(name -> facts.add("group config " + name));
        return facts;
    }

    /** A release can add a tagged field to an existing version of a record, which the highest version does not show. */
    private static void addTaggedFields(List<String> facts, Class<?> record) throws Exception {
        Schema[] schemas = (Schema[]) record.getField("SCHEMAS").get(null);
        for (int version = 0; version < schemas.length; version++)
            addTaggedFields(facts, "record " + record.getSimpleName() + " version " + version + " field ", schemas[version]);
    }

    private static void addTaggedFields(List<String> facts, String prefix, Type type) {
        if (type instanceof Schema schema) {
            for (BoundField field : schema.fields())
                addTaggedFields(facts, field.def.type instanceof TaggedFields ? prefix : prefix + plain(field.def.name) + ".", field.def.type);
        } else if (type instanceof TaggedFields tagged) {
            new TreeMap<>(tagged.fields()).forEach((tag, field) -> {
                facts.add(prefix + plain(field.name) + " tag " + tag);
                addTaggedFields(facts, prefix + plain(field.name) + ".", field.type);
            });
        } else if (type != null) { // null is a version that Kafka has dropped
            type.arrayElementType().ifPresent(element -> addTaggedFields(facts, prefix, element));
        }
    }

    /** Returns a name such as last_known_elr as lastknownelr, which does not depend on the spelling in a schema. */
    private static String plain(String name) {
        return name.replace("_", "");
    }

    private static Map<String, Object> keys() throws Exception {
        Map<String, String> modes = updateModes();
        Map<String, Object> keys = new TreeMap<>();
        for (ConfigDef.ConfigKey key : kafka.server.KafkaConfig.configDef().configKeys().values()) {
            Map<String, Object> out = new LinkedHashMap<>();
            out.put("def_order", keys.size());
            out.put("type", key.type.name());
            out.put("required", !key.hasDefault());
            out.put("default", key.hasDefault() ? ConfigDef.convertToString(key.defaultValue, key.type) : null);
            out.put("validator", key.validator == null ? null : validator(key.validator));
            out.put("internal", key.internalConfig);
            out.put("dynamic_update_mode", modes.getOrDefault(key.name, "read-only"));
            out.put("topic_configs", ServerTopicConfigSynonyms.ALL_TOPIC_CONFIG_SYNONYMS.entrySet().stream()
                .filter(e -> e.getValue().stream().anyMatch(s -> s.name().equals(key.name))).map(Map.Entry::getKey).sorted().toList());
            keys.put(key.name, out);
        }
        return keys;
    }

    @SuppressWarnings("unchecked")
    private static Map<String, String> updateModes() throws Exception {
        String method = "dynamicConfigUpdateModes";
        try {
            return (Map<String, String>) Class.forName("org.apache.kafka.server.config.DynamicBrokerConfig").getMethod(method).invoke(null);
        } catch (ClassNotFoundException e) { // before Kafka 4.3
            Class<?> scala = Class.forName("kafka.server.DynamicBrokerConfig$");
            return (Map<String, String>) scala.getMethod(method).invoke(scala.getField("MODULE$").get(null));
        }
    }

    private static Map<String, Object> validator(Object validator) throws Exception {
        Map<String, Object> out = new LinkedHashMap<>();
        for (Field field : validator.getClass().getDeclaredFields()) {
            field.setAccessible(true);
            Object value = field.get(validator);
            switch (field.getName()) {
                case "min", "max" -> out.put(field.getName(), value == null ? null : value.toString());
                case "validStrings" -> out.put("values", value);
                case "validString" -> out.putAll(validator(value));
                case "isEmptyAllowed" -> out.put("empty_allowed", value);
                default -> { }
            }
        }
        out.put("class", validator.getClass().getName());
        out.put("text", validator.toString());
        return out;
    }
}
