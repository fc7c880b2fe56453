import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Runs the billing services of the Java clients. host.ts describes the commands. */
public class Host {
    /** What a service is started with. */
    record Options(String id, String variant, String servers, String protocol, String intervals) {
        void log(Object text) {
            System.out.println(id + " " + String.valueOf(text).replace('\n', ' '));
        }

        boolean isShort() {
            return intervals.equals("short");
        }

        boolean isTransactional() {
            return variant.contains("transaction") || variant.equals("aborts-and-goes-on");
        }

        Map<String, Object> producerSettings() {
            return new HashMap<>(Map.of(
                "bootstrap.servers", servers,
                "key.serializer", StringSerializer.class,
                "value.serializer", StringSerializer.class));
        }

        Map<String, Object> consumerSettings() {
            Map<String, Object> settings = new HashMap<>(Map.of(
                "bootstrap.servers", servers,
                "group.id", "billing",
                "key.deserializer", StringDeserializer.class,
                "value.deserializer", StringDeserializer.class));
            if (protocol.equals("share")) return settings;
            settings.put("group.protocol", protocol);
            if (isShort()) settings.put("auto.commit.interval.ms", 200);
            if (isShort() && protocol.equals("classic")) settings.put("heartbeat.interval.ms", 200);
            return settings;
        }
    }

    private static final Map<String, AutoCloseable> services = new ConcurrentHashMap<>();

    /** The argument is a directory for the state of Kafka Streams. */
    public static void main(String[] args) throws IOException {
        new BufferedReader(new InputStreamReader(System.in)).lines()
            .forEach(line -> new Thread(() -> carryOut(line.split(" "), Path.of(args[0]))).start());
    }

    private static void carryOut(String[] words, Path directory) {
        String id = words[0];
        try {
            if (words[1].equals("stop")) {
                services.remove(id).close();
            } else {
                var options = new Options(id, words[3], words[4], words[5], words[6]);
                services.put(id, switch (words[2]) {
                    case "Spring" -> SpringBilling.start(options);
                    case "Streams" -> StreamsBilling.start(options, directory.resolve(id));
                    default -> PlainBilling.start(options);
                });
            }
            System.out.println(id + " done");
        } catch (Exception error) {
            error.printStackTrace();
            System.exit(1);
        }
    }
}
