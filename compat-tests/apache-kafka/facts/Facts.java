import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.errors.InvalidMetadataException;
import org.apache.kafka.common.errors.RefreshRetriableException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.server.common.Feature;
import org.apache.kafka.server.common.FeatureVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.apache.kafka.server.config.ConfigSynonym;
import org.apache.kafka.server.config.DynamicConfig;
import org.apache.kafka.server.config.ServerTopicConfigSynonyms;
import org.apache.kafka.server.metrics.ClientMetricsConfigs;
import org.apache.kafka.storage.internals.log.LogConfig;

/**
 * Prints what Kafka's classes define, as JSON for generate.ts. The arguments are the directories
 * with the jars of the current release and of the old one.
 */
public class Facts {
    private static final JsonMapper JSON =
        JsonMapper.builder().enable(JsonReadFeature.ALLOW_JAVA_COMMENTS).build();

    public static void main(String[] args) throws IOException {
        JSON.writeValue(System.out, Map.of(
            "apis", listApis(),
            "errors", listErrors(),
            "features", listFeatures(),
            "settings", listSettings(),
            "messages", readMessages(Path.of(args[0])),
            "oldMessages", readMessages(Path.of(args[1]))));
    }

    private static List<String> listApis() {
        List<String> lines = new ArrayList<>();
        for (ApiKeys api : ApiKeys.values()) {
            if (!api.hasValidVersion()) continue;
            short latestVersion = api.latestVersion(false);
            boolean isStable = latestVersion >= api.oldestVersion();
            String versions = isStable ? api.oldestVersion() + "-" + latestVersion : "unstable";
            String listeners = api.messageType.listeners().stream()
                .map(Facts::toLowerCase)
                .collect(Collectors.joining(","));
            String line = api.name + " " + api.id + " " + versions + " " + listeners;
            if (api.forwardable) line += " forwardable";
            if (api.clusterAction) line += " cluster-action";
            lines.add(line);
        }
        return lines;
    }

    private static List<String> listErrors() {
        List<String> lines = new ArrayList<>();
        for (Errors error : Errors.values()) {
            String line = error.name() + " " + error.code();
            if (error.exception() instanceof InvalidMetadataException) line += " invalid-metadata";
            else if (error.exception() instanceof RefreshRetriableException) line += " refresh";
            else if (error.exception() instanceof RetriableException) line += " retriable";
            lines.add(line);
        }
        return lines;
    }

    private static List<String> listFeatures() {
        List<String> lines = new ArrayList<>();
        for (MetadataVersion version : MetadataVersion.VERSIONS) {
            if (!version.isProduction()) continue;
            String line = version.featureName() + "=" + version.featureLevel() + " " + version;
            lines.add(version.didMetadataChange() ? line + " changes-records" : line);
        }
        for (Feature feature : Feature.PRODUCTION_FEATURES) {
            for (FeatureVersion version : feature.featureVersions()) {
                short level = version.featureLevel();
                if (level == 0 || level > feature.latestProduction()) continue;
                String line = feature.featureName() + "=" + level
                    + " default-from " + version.bootstrapMetadataVersion().featureLevel();
                for (var dependency : new TreeMap<>(version.dependencies()).entrySet()) {
                    line += " requires " + dependency.getKey() + "=" + dependency.getValue();
                }
                lines.add(line);
            }
        }
        return lines;
    }

    private static List<String> listSettings() {
        List<String> lines = new ArrayList<>();
        // Some settings of a broker, such as the replication throttles, are only dynamic.
        Map<String, ConfigKey> brokerSettings = new TreeMap<>(DynamicConfig.Broker.configKeys());
        brokerSettings.putAll(AbstractKafkaConfig.CONFIG_DEF.configKeys());
        for (ConfigKey setting : brokerSettings.values()) {
            lines.add(formatSetting("broker", setting, List.of()));
        }
        for (ConfigKey setting : LogConfig.configKeys().values()) {
            List<String> synonyms = ServerTopicConfigSynonyms.ALL_TOPIC_CONFIG_SYNONYMS
                .getOrDefault(setting.name, List.of()).stream()
                .map(ConfigSynonym::name)
                .toList();
            lines.add(formatSetting("topic", setting, synonyms));
        }
        for (ConfigKey setting : GroupConfig.CONFIG_DEF.configKeys().values()) {
            List<String> synonyms = GroupConfig.brokerSynonym(setting.name).stream().toList();
            lines.add(formatSetting("group", setting, synonyms));
        }
        for (ConfigKey setting : ClientMetricsConfigs.configDef().configKeys().values()) {
            lines.add(formatSetting("client-metrics", setting, List.of()));
        }
        Collections.sort(lines);
        return lines;
    }

    private static String formatSetting(String resource, ConfigKey setting, List<String> synonyms) {
        String validValues = setting.validator == null ? "" : setting.validator.toString();
        List<String> columns = new ArrayList<>();
        columns.add(toLowerCase(setting.type));
        columns.add(formatDefault(setting));
        columns.add(validValues.isEmpty() ? "-" : validValues);
        columns.add(toLowerCase(setting.importance));
        if (setting.internalConfig) columns.add("internal");
        if (!synonyms.isEmpty()) columns.add("broker: " + String.join(" ", synonyms));
        return resource + "/" + setting.name + " " + String.join(" | ", columns);
    }

    private static String formatDefault(ConfigKey setting) {
        if (!setting.hasDefault()) return "required";
        if (setting.defaultValue == null) return "null";
        String value = ConfigDef.convertToString(setting.defaultValue, setting.type);
        return value.isEmpty() ? "''" : value;
    }

    /** Returns the definitions from which Kafka generates the classes of its messages. */
    private static List<JsonNode> readMessages(Path jarsDir) throws IOException {
        List<JsonNode> messages = new ArrayList<>();
        try (var paths = Files.newDirectoryStream(jarsDir, "kafka*.jar")) {
            for (Path path : paths) {
                try (ZipFile jar = new ZipFile(path.toFile())) {
                    for (ZipEntry entry : Collections.list(jar.entries())) {
                        if (!entry.getName().endsWith(".json")) continue;
                        JsonNode content = JSON.readTree(jar.getInputStream(entry));
                        if (content.has("validVersions")) messages.add(content);
                    }
                }
            }
        }
        return messages;
    }

    private static String toLowerCase(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }
}
