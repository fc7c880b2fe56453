package harness;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.zip.ZipFile;
import javassist.ClassPool;
import javassist.CtClass;
import javassist.CtMethod;
import javassist.Modifier;
import javassist.NotFoundException;
import org.apache.kafka.common.test.api.ClusterTemplate;
import org.apache.kafka.common.test.api.ClusterTest;
import org.apache.kafka.common.test.api.ClusterTests;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;

/** Prints each test that starts a cluster as {@code class#method}. The arguments are jars. */
public final class TestFinder {
  private static final Pattern CLUSTER_CLASS =
      Pattern.compile("\\.(QuorumTestHarness|KafkaClusterTestKit|EmbeddedKafkaCluster)$");
  private static final List<Class<?>> CLUSTER_ANNOTATIONS =
      List.of(ClusterTest.class, ClusterTests.class, ClusterTemplate.class);
  private static final List<Class<?>> JUNIT_ANNOTATIONS =
      List.of(Test.class, ParameterizedTest.class);

  public static void main(String[] jars) throws Exception {
    Set<String> tests = new TreeSet<>();
    for (String path : jars) {
      try (var jar = new ZipFile(path)) {
        for (var entry : Collections.list(jar.entries())) {
          if (!entry.getName().endsWith("Test.class")) continue;
          String className = entry.getName().replaceFirst("\\.class$", "").replace('/', '.');
          addTests(ClassPool.getDefault().get(className), tests);
        }
      }
    }
    tests.forEach(System.out::println);
  }

  private static void addTests(CtClass type, Set<String> tests) throws NotFoundException {
    if (Modifier.isAbstract(type.getModifiers())) return;
    var annotations = new ArrayList<>(CLUSTER_ANNOTATIONS);
    if (usesCluster(type)) annotations.addAll(JUNIT_ANNOTATIONS);
    for (CtMethod method : type.getMethods()) {
      if (annotations.stream().anyMatch(method::hasAnnotation)) {
        tests.add(type.getName() + "#" + method.getName());
      }
    }
  }

  private static boolean usesCluster(CtClass type) throws NotFoundException {
    if (type == null) return false;
    return type.getRefClasses().stream().anyMatch(CLUSTER_CLASS.asPredicate())
        || usesCluster(type.getSuperclass());
  }
}
