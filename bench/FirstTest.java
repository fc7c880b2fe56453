import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs a test class for spring.ts, and then stays until its input ends, so that its memory can be read. */
public class FirstTest implements TestExecutionListener {
    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        result.getThrowable().ifPresent(error -> {
            error.printStackTrace();
            System.exit(1);
        });
        if (test.isTest()) System.out.println("The test has passed.");
    }

    public static void main(String[] arguments) throws Exception {
        var request = LauncherDiscoveryRequestBuilder.request().selectors(selectClass(arguments[0])).build();
        LauncherFactory.create().execute(request, new FirstTest());
        System.in.read();
        System.exit(0);
    }
}
