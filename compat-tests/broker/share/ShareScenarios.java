import java.io.*;
import java.lang.management.ManagementFactory;
import java.lang.reflect.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;

/**
 * Runs scenarios of share groups. The arguments are the bootstrap servers and the names of stages.
 * Several scenarios of a stage run at the same time. The program prints a line for each scenario, and
 * exits with 1 if any has failed.
 */
public final class ShareScenarios {
    private static final Map<String, List<Function<String, Scenario>>> STAGES = Map.of(
            "steady", List.of(Deliveries::new, Administration::new),
            "restart", List.of(Restart::new),
            "failover", List.of(Failover::new));
    /** A share consumer spins while it waits for a heartbeat, so many of them can starve a busy broker. */
    private static final int AT_ONCE = 8;
    private static final BufferedReader ANSWERS = new BufferedReader(new InputStreamReader(System.in));
    private static int requests;

    public static void main(String[] args) throws Exception {
        Scenario.servers = args[0];
        if (args[1].equals("hold")) hold(args[2]);
        Scenario.admin = Admin.create(Scenario.clientProperties(new String[0]));
        boolean isWell = true;
        for (int index = 1; index < args.length; index++) {
            var scenarios = STAGES.get(args[index]).stream().flatMap(ShareScenarios::scenariosOf).toList();
            for (var result : Executors.newFixedThreadPool(AT_ONCE).invokeAll(scenarios)) isWell &= result.get();
        }
        System.out.println(++requests + ": end");
        System.exit(isWell ? 0 : 1);
    }

    private static Stream<Callable<Boolean>> scenariosOf(Function<String, Scenario> create) {
        return Stream.of(create.apply("").getClass().getDeclaredMethods())
                .filter(method -> Modifier.isPublic(method.getModifiers()))
                .map(method -> () -> run(method, create.apply(method.getName())));
    }

    private static boolean run(Method method, Scenario scenario) {
        long start = System.nanoTime();
        try (scenario) {
            method.invoke(scenario);
        } catch (Exception failure) {
            var trace = new StringWriter();
            (failure instanceof InvocationTargetException ? failure.getCause() : failure).printStackTrace(new PrintWriter(trace));
            System.out.print("FAILED " + scenario.name + ": " + trace.toString().replaceAll("\tat java.base.*\\R", ""));
            return false;
        }
        System.out.println("passed " + scenario.name + " (" + (System.nanoTime() - start) / 1_000_000 + " ms)");
        return true;
    }

    /** Asks the suite to `stop` or `start` a node, and waits until it has done so. */
    static void ask(String action, int node) throws IOException {
        System.out.println(++requests + ": " + action + " " + node);
        ANSWERS.readLine();
    }

    /** Starts a process that takes records of a scenario, prints their `deliveries` and keeps them. */
    static Process startHolder(String name) throws IOException {
        List<String> command = new ArrayList<>(List.of(ProcessHandle.current().info().command().orElseThrow()));
        command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), "ShareScenarios", Scenario.servers, "hold", name));
        return new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    }

    private static void hold(String name) throws Exception {
        System.out.println(new Scenario(name).newMember().take());
        // The input ends when the parent ends.
        ANSWERS.readLine();
        System.exit(1);
    }
}
