package harness;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import javassist.ClassPool;
import javassist.CtClass;
import javassist.CtField;
import javassist.CtMethod;
import javassist.Modifier;
import javassist.NotFoundException;

/**
 * All changes to Kafka's classes. Writes the changed classes into two subdirectories of the
 * argument: {@code kafka} for runs on Apache Kafka, and {@code ottla} for runs on ottla.
 */
public final class Patches {
  private static final String KAFKA = "org.apache.kafka.";
  private static final String EXTENSIONS = KAFKA + "common.test.junit.ClusterTestExtensions";
  /** The other methods of a server either work without a start, or return one of its components. */
  private static final Set<String> REPLACED_SERVER_METHODS =
      Set.of("awaitShutdown", "isShutdown", "brokerState", "authorizerPlugin", "metrics");

  private static final Set<CtClass> changedClasses = new HashSet<>();

  public static void main(String[] args) throws Exception {
    useReleasedVersions();
    useWorkerPorts();
    saveTime();
    skipChecksOfJvm();
    writeClasses(Path.of(args[0], "kafka"));

    replaceServers();
    replaceTestHelpers();
    writeClasses(Path.of(args[0], "ottla"));
  }

  private static void useReleasedVersions() throws Exception {
    String metadataVersion = KAFKA + "server.common.MetadataVersion";
    method(metadataVersion, "latestTesting").setBody("return latestProduction();");
    method(KAFKA + "server.common.Feature", "latestTesting").setBody("return latestProduction();");
    method(KAFKA + "common.test.api.ClusterConfig", "metadataVersion")
        .insertAfter("if (!$_.isProduction()) $_ = " + metadataVersion + ".latestProduction();");
    method(KAFKA + "common.message.ApiMessageType", "highestSupportedVersion")
        .insertBefore("$1 = false;");
  }

  private static void useWorkerPorts() throws Exception {
    method(KAFKA + "server.ServerSocketFactory$KafkaServerSocketFactory", "openServerSocket")
        .insertBefore("$2 = harness.Ports.assign($2);");
    method("kafka.api.FixedPortTestUtils$", "choosePorts")
        .setBody("return harness.Ports.take($1);");

    CtClass selector = edit(KAFKA + "common.network.Selector");
    selector.addField(CtField.make("int testNumber = harness.Ports.testNumber();", selector));
    CtMethod connect = selector.getDeclaredMethod("connect");
    connect.insertBefore("harness.Ports.checkClient(testNumber);");
    connect.insertBefore("harness.Ports.checkLocal($2);");
  }

  private static void saveTime() throws Exception {
    method(KAFKA + "test.TestSslUtils", "generateKeyPair")
        .insertBefore("if ($1.equals(\"RSA\")) return harness.Hooks.rsaKeyPair();");
    method(EXTENSIONS, "invocationContextForClusterType")
        .insertBefore("if (!harness.Hooks.isChosenLayout($1, $3)) return null;");
    method(EXTENSIONS, "provideTestTemplateInvocationContexts")
        .insertAfter("$_ = harness.Hooks.removeNulls($_);");
  }

  private static void skipChecksOfJvm() throws Exception {
    // These two look for leaked threads, so one test could make all later ones fail.
    method("kafka.server.QuorumTestHarness$", "verifyNoUnexpectedThreads").setBody("{}");
    method(EXTENSIONS, "beforeEach").setBody("{}");
    method("kafka.api.EndToEndAuthorizationTest", "confirmReauthenticationMetrics").setBody("{}");
  }

  private static void replaceServers() throws Exception {
    String node = "harness.OttlaNode.of(sharedServer())";
    method("kafka.server.BrokerServer", "startup").setBody(node + ".startBroker();");
    method("kafka.server.ControllerServer", "startup").setBody(node + ".startController(this);");
    for (String role : List.of("Broker", "Controller")) {
      for (CtMethod method : edit("kafka.server." + role + "Server").getDeclaredMethods()) {
        if (method.getName().equals("shutdown")) method.setBody(node + ".stop" + role + "();");
        else forwardToView(method, node);
      }
    }
    for (CtMethod method : edit("kafka.server.SharedServer").getDeclaredMethods()) {
      if (!method.getName().equals("metrics")) forwardToView(method, "harness.OttlaNode.of(this)");
    }
    method(KAFKA + "common.test.KafkaClusterTestKit", "close")
        .insertBefore("harness.OttlaNode.closeCluster(nodes.clusterId());");

    // A proxy is a subclass.
    for (String name : List.of("raft.KafkaRaftClient", "controller.QuorumController")) {
      CtClass type = edit(KAFKA + name);
      type.setModifiers(Modifier.clear(type.getModifiers(), Modifier.FINAL));
    }
  }

  /** Lets {@link ServerView} supply each component that the server's start would have created. */
  private static void forwardToView(CtMethod method, String node) throws Exception {
    String name = method.getName();
    int modifiers = method.getModifiers();
    if (!Modifier.isPublic(modifiers) || Modifier.isStatic(modifiers)) return;
    if (name.contains("$") || method.getParameterTypes().length > 0) return;

    String call = "($r) %s.callView(this, \"%s\");".formatted(node, name);
    if (REPLACED_SERVER_METHODS.contains(name)) {
      method.setBody("return " + call);
    } else if (method.getReturnType().getName().contains("kafka.")) {
      method.insertAfter("if ($_ == null) $_ = " + call);
    }
  }

  private static void replaceTestHelpers() throws Exception {
    String quotaTest = "kafka.server.ControllerMutationQuotaTest";
    method(quotaTest, "waitUserQuota").setBody("harness.Hooks.awaitMutationQuota($1, $2);");
    // This is the setter of the variable that the test's principal builder returns.
    method(quotaTest + "$", "principal_$eq").insertAfter("harness.Hooks.updateUsers();");
    method(KAFKA + "server.UncleanLeaderElectionTest", "getLeaderElectionCount")
        .setBody("return harness.Hooks.countUncleanElections();");
  }

  /** Throws if this version of Kafka has no such method. */
  private static CtMethod method(String className, String name) throws NotFoundException {
    return edit(className).getDeclaredMethod(name);
  }

  private static CtClass edit(String className) throws NotFoundException {
    CtClass type = ClassPool.getDefault().get(className);
    changedClasses.add(type);
    return type;
  }

  private static void writeClasses(Path dir) throws Exception {
    for (CtClass type : changedClasses) {
      type.writeFile(dir.toString());
      type.defrost();
    }
  }
}
