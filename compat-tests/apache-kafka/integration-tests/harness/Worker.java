package harness;

import static org.junit.platform.commons.support.HierarchyTraversalMode.TOP_DOWN;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.InputStream;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Scanner;
import java.util.function.Predicate;
import org.apache.kafka.common.security.JaasUtils;
import org.junit.platform.commons.support.ReflectionSupport;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/**
 * Runs one test for each line {@code class#method} of the standard input, and prints its result as
 * a line of JSON. All other output goes to the standard error.
 */
public final class Worker {
  record Result(String outcome, List<String> messages) {}

  public static void main(String[] args) {
    // A test can hang, so the end of the input would not always be noticed.
    ProcessHandle driver = ProcessHandle.current().parent().orElseThrow();
    driver.onExit().thenRun(() -> Runtime.getRuntime().halt(1));
    try {
      runTests(System.out, System.err);
    } catch (Throwable error) {
      error.printStackTrace();
    }
    // Threads that tests have left behind would keep the JVM running.
    Runtime.getRuntime().halt(1);
  }

  private static void runTests(PrintStream results, PrintStream log) throws Exception {
    // Kafka's filter would leave out the tests that it has marked as flaky.
    var config = LauncherConfig.builder().enablePostDiscoveryFilterAutoRegistration(false).build();
    Launcher launcher = LauncherFactory.create(config);
    var json = new ObjectMapper();
    var input = new Scanner(System.in);
    // Kafka's tools must not read the names of tests.
    System.setIn(InputStream.nullInputStream());
    while (input.hasNextLine()) {
      // The previous test may have changed these.
      System.setOut(log);
      System.setErr(log);
      System.clearProperty(JaasUtils.JAVA_LOGIN_CONFIG_PARAM);

      String[] classAndMethod = input.nextLine().split("#");
      Class<?> type = Class.forName(classAndMethod[0], false, Worker.class.getClassLoader());
      var listener = new SummaryGeneratingListener();
      launcher.execute(select(type, classAndMethod[1]), listener);
      Ports.endTest();
      OttlaNode.closeAll();
      results.println(json.writeValueAsString(summarize(listener.getSummary(), type, log)));
    }
  }

  private static LauncherDiscoveryRequest select(Class<?> type, String methodName) {
    Predicate<Method> hasName = method -> method.getName().equals(methodName);
    var request = LauncherDiscoveryRequestBuilder.request();
    for (var method : ReflectionSupport.findMethods(type, hasName, TOP_DOWN)) {
      request.selectors(DiscoverySelectors.selectMethod(type, method));
    }
    return request
        .configurationParameter("junit.jupiter.execution.timeout.mode", "disabled")
        .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
        .build();
  }

  /** A test passes only if it has variants, and all of them have passed. */
  private static Result summarize(TestExecutionSummary summary, Class<?> type, PrintStream log) {
    List<String> messages = new ArrayList<>();
    for (var failure : summary.getFailures()) {
      log.println("FAILED " + failure.getTestIdentifier().getDisplayName());
      failure.getException().printStackTrace(log);
      messages.add(describe(failure.getException(), type));
    }
    if (!messages.isEmpty()) return new Result("failed", messages);
    long passedCount = summary.getTestsSucceededCount();
    boolean hasPassed = passedCount > 0 && passedCount == summary.getTestsFoundCount();
    return new Result(hasPassed ? "passed" : "skipped", messages);
  }

  /** Adds the top stack frame in the test's class, because many assertions share a message. */
  private static String describe(Throwable error, Class<?> type) {
    for (StackTraceElement frame : error.getStackTrace()) {
      if (frame.getClassName().equals(type.getName())) {
        return error + " at " + frame.getFileName() + ":" + frame.getLineNumber();
      }
    }
    return error.toString();
  }
}
