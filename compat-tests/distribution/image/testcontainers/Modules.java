import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.images.builder.Transferable;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

/** `java Modules.java IMAGE` uses the three Kafka containers of Testcontainers for Java. */
@SuppressWarnings("deprecation")
public class Modules {
  static final String PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule";
  static final String SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule";
  static final String USERS =
      PLAIN + " required username=\"admin\" password=\"admin\" user_admin=\"admin\" user_test=\"secret\";";
  static DockerImageName image;

  interface Check {
    void run() throws Exception;
  }

  public static void main(String[] args) throws Exception {
    image = DockerImageName.parse(args[0]);
    try (Network network = Network.newNetwork()) {
      var apache = new KafkaContainer(image.asCompatibleSubstituteFor("apache/kafka"));
      apache.withListener("kafka:19092").withNetwork(network);
      check("KafkaContainer", apache, () -> servesNetwork(apache::getBootstrapServers, network));

      var confluent = new ConfluentKafkaContainer(asConfluent());
      check("ConfluentKafkaContainer", confluent, () -> works(plain(confluent.getBootstrapServers())));

      var zookeeper = legacy().withListener(() -> "kafka:19092").withNetwork(network);
      check("legacy with ZooKeeper", zookeeper, () -> servesNetwork(zookeeper::getBootstrapServers, network));
    }
    var kraft = legacy().withKraft();
    check("legacy withKraft", kraft, () -> works(plain(kraft.getBootstrapServers())));
    saslPlain();
    saslPlainWithAuthorizer();
    saslScram();
  }

  static DockerImageName asConfluent() {
    return image.asCompatibleSubstituteFor("confluentinc/cp-kafka");
  }

  static org.testcontainers.containers.KafkaContainer legacy() {
    return new org.testcontainers.containers.KafkaContainer(asConfluent());
  }

  /** Both listeners need a login, so the broker must also log in to itself. */
  static Map<String, String> saslVariables(String mechanism, String moreListeners) {
    return Map.of(
        "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "PLAINTEXT:SASL_PLAINTEXT,BROKER:SASL_PLAINTEXT" + moreListeners,
        "KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL", mechanism,
        "KAFKA_LISTENER_NAME_PLAINTEXT_SASL_ENABLED_MECHANISMS", mechanism,
        "KAFKA_LISTENER_NAME_BROKER_SASL_ENABLED_MECHANISMS", mechanism);
  }

  static void withPlainUsers(GenericContainer<?> container) {
    container.addEnv("KAFKA_LISTENER_NAME_BROKER_PLAIN_SASL_JAAS_CONFIG", USERS);
    container.addEnv("KAFKA_LISTENER_NAME_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG", USERS);
  }

  static void saslPlain() throws Exception {
    var kafka = new ConfluentKafkaContainer(asConfluent()).withEnv(saslVariables("PLAIN", ",CONTROLLER:PLAINTEXT"));
    withPlainUsers(kafka);
    check("SASL PLAIN", kafka, () -> {
      works(login(kafka.getBootstrapServers(), "PLAIN", "test", "secret"));
      refuses(login(kafka.getBootstrapServers(), "PLAIN", "test", "wrong"), SaslAuthenticationException.class);
    });
  }

  static void saslPlainWithAuthorizer() throws Exception {
    var kafka = legacy()
        .withEnv(saslVariables("PLAIN", ""))
        .withEnv("KAFKA_AUTHORIZER_CLASS_NAME", "kafka.security.authorizer.AclAuthorizer")
        .withEnv("KAFKA_SUPER_USERS", "User:admin");
    withPlainUsers(kafka);
    check("SASL PLAIN with an authorizer and ZooKeeper", kafka, () -> {
      works(login(kafka.getBootstrapServers(), "PLAIN", "admin", "admin"));
      refuses(login(kafka.getBootstrapServers(), "PLAIN", "test", "secret"), TopicAuthorizationException.class);
    });
  }

  /** The module has no option for SCRAM. Its own test replaces a part of the start script. */
  static void saslScram() throws Exception {
    var kafka = new org.testcontainers.containers.KafkaContainer(asConfluent()) {
      @Override
      protected String commandKraft() {
        return "echo 'kafka-storage format --ignore-formatted -t \"$CLUSTER_ID\""
            + " --add-scram SCRAM-SHA-256=[name=admin,password=admin] -c /etc/kafka/kafka.properties'"
            + " >> /etc/confluent/docker/configure\n";
      }
    };
    String jaas = "KafkaServer {\n  " + SCRAM + " required\n  username=\"admin\"\n  password=\"admin\";\n};\n";
    kafka.withKraft()
        .withEnv(saslVariables("SCRAM-SHA-256", ""))
        .withEnv("KAFKA_OPTS", "-Djava.security.auth.login.config=/etc/kafka/secrets/jaas.conf")
        .withCopyToContainer(Transferable.of(jaas), "/etc/kafka/secrets/jaas.conf");
    check("SASL SCRAM", kafka, () -> works(login(kafka.getBootstrapServers(), "SCRAM-SHA-256", "admin", "admin")));
  }

  /** Prints the name, and the log of the container. */
  static void check(String name, GenericContainer<?> container, Check check) throws Exception {
    System.out.println(name);
    try (container) {
      container.withStartupTimeout(Duration.ofMinutes(5));
      container.withLogConsumer(frame -> System.err.print(frame.getUtf8String())).start();
      check.run();
    }
  }

  static Map<String, Object> plain(String servers) {
    return new HashMap<>(Map.of("bootstrap.servers", servers));
  }

  static Map<String, Object> login(String servers, String mechanism, String user, String password) {
    var settings = plain(servers);
    settings.put("security.protocol", "SASL_PLAINTEXT");
    settings.put("sasl.mechanism", mechanism);
    String module = mechanism.equals("PLAIN") ? PLAIN : SCRAM;
    settings.put("sasl.jaas.config", "%s required username=\"%s\" password=\"%s\";".formatted(module, user, password));
    return settings;
  }

  static void works(Map<String, Object> settings) throws Exception {
    createTopic(settings, "orders");
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>("orders", "tea")).get();
    }
    settings.putAll(Map.of("group.id", "billing", "auto.offset.reset", "earliest", "fetch.max.wait.ms", 50));
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("orders"));
      expect("tea", consumer.poll(Duration.ofSeconds(60)).iterator().next().value());
    }
  }

  static void createTopic(Map<String, Object> settings, String name) throws Exception {
    try (var admin = Admin.create(settings)) {
      admin.createTopics(List.of(new NewTopic(name, 1, (short) 1))).all().get();
    }
  }

  static void refuses(Map<String, Object> settings, Class<?> error) throws Exception {
    try {
      createTopic(settings, "forbidden");
      throw new AssertionError("no " + error);
    } catch (ExecutionException failure) {
      expect(error, failure.getCause().getClass());
    }
  }

  static void servesNetwork(Supplier<String> servers, Network network) throws Exception {
    works(plain(servers.get()));
    try (var neighbour = new GenericContainer<>(image)) {
      neighbour.withNetwork(network).withCommand("sleep", "infinity").start();
      String consume = "kafka-console-consumer --bootstrap-server kafka:19092 --topic orders"
          + " --from-beginning --max-messages 1";
      expect("tea\n", neighbour.execInContainer(consume.split(" ")).getStdout());
    }
  }

  static void expect(Object expected, Object actual) {
    if (!expected.equals(actual)) throw new AssertionError("expected " + expected + ", not " + actual);
  }
}
