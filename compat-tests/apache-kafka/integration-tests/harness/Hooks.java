package harness;

import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.test.api.ClusterConfig;
import org.apache.kafka.common.test.api.Type;
import org.apache.kafka.image.ClientQuotaImage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.test.TestUtils;

/** Functions that {@link Patches} makes Kafka's test classes call. */
public final class Hooks {
  private static KeyPair rsaKeyPair;

  /** Generating a key takes longer than most tests, so all certificates share one. */
  public static synchronized KeyPair rsaKeyPair() throws NoSuchAlgorithmException {
    if (rsaKeyPair == null) {
      var generator = KeyPairGenerator.getInstance("RSA");
      generator.initialize(2048);
      rsaKeyPair = generator.generateKeyPair();
    }
    return rsaKeyPair;
  }

  /** If a test allows both layouts, only a single broker shares its node with the controller. */
  public static boolean isChosenLayout(Type layout, ClusterConfig config) {
    if (config.clusterTypes().size() == 1) return true;
    return layout == (config.numBrokers() == 1 ? Type.CO_KRAFT : Type.KRAFT);
  }

  public static Stream<?> removeNulls(Stream<?> items) {
    return items.filter(Objects::nonNull);
  }

  /** Waits until all nodes have applied the quota. {@code Long.MAX_VALUE} stands for none. */
  public static void awaitMutationQuota(String user, double rate) throws InterruptedException {
    for (OttlaNode node : OttlaNode.running()) {
      TestUtils.waitForCondition(
          () -> findMutationQuota(node.image(), user) == rate,
          "The mutation quota of " + user + " is not " + rate);
    }
  }

  private static double findMutationQuota(MetadataImage image, String user) {
    var entity = new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, user));
    var quotas = image.clientQuotas().entities().getOrDefault(entity, ClientQuotaImage.EMPTY);
    return quotas.quotas().getOrDefault("controller_mutation_rate", (double) Long.MAX_VALUE);
  }

  public static void updateUsers() throws ClassNotFoundException {
    for (OttlaNode node : OttlaNode.running()) node.updateUsers();
  }

  public static long countUncleanElections() {
    return OttlaNode.running().stream()
        .map(OttlaNode::describeQuorum)
        .filter(NodeServer.Quorum::isActiveController)
        .findFirst()
        .orElseThrow()
        .uncleanElections();
  }
}
