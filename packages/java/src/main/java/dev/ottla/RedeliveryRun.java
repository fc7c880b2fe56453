package dev.ottla;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.stream.Collectors.joining;

import dev.ottla.Results.Redelivery;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Adds up what brokers deliver twice, and judges it in the words of src/testing/delivery/summary.ts.
 * Tests do not need this class. It is public only for {@code dev.ottla.spring}.
 */
public final class RedeliveryRun {
    private static final String ADVICE =
            "reads from a broker that redelivers, commits its offsets, and runs until the test has waited "
                    + "for its lag. In Node.js, startBroker() redelivers only with its own option";
    /** Surefire kills a JVM that needs 30 seconds to end, and then reports success. */
    private static final int EXIT_SECONDS = 25;
    private static final String TOO_LATE = "ottla: cannot count what came twice within " + EXIT_SECONDS
            + " seconds at the end of the JVM. Close the broker after the tests, which waits longer.";
    private static final RedeliveryRun OF_ANNOTATIONS = new RedeliveryRun();
    private static volatile boolean isJudgedAtEnd;

    /** The brokers that still run, with their chosen groups. */
    private final Map<Ottla, List<String>> running = new HashMap<>();
    /** What each broker has reported since the last judgment. */
    private final List<Report> reports = new ArrayList<>();

    private record Report(List<String> chosen, List<Redelivery> counts, Throwable problem) {}

    /** Judges the brokers of the annotations when JUnit Jupiter has run all classes. */
    public static final class AtEnd implements BeforeAllCallback {
        @Override
        public void beforeAll(ExtensionContext context) {
            var store = context.getRoot().getStore(ExtensionContext.Namespace.GLOBAL);
            isJudgedAtEnd = true;
            store.getOrComputeIfAbsent(AtEnd.class, key -> (OttlaExtension.Cleanup) () -> {
                isJudgedAtEnd = false;
                OF_ANNOTATIONS.judge(System.err);
            });
        }
    }

    private RedeliveryRun() {}

    /** Starts the broker of an annotation with these attributes. */
    public static Ottla start(Ottla.Builder builder, boolean redeliver, String[] redeliverGroups) {
        if (redeliver || redeliverGroups.length > 0) builder.redeliver(redeliverGroups);
        return OF_ANNOTATIONS.start(builder, false);
    }

    /** JUnit 4 and TestNG do not tell us when the run ends, so there each class is judged. */
    public static void afterClass() {
        if (!isJudgedAtEnd) OF_ANNOTATIONS.judge(System.err);
    }

    static Ottla startAlone(Ottla.Builder builder) {
        return new RedeliveryRun().start(builder, true);
    }

    private Ottla start(Ottla.Builder builder, boolean isJudgedAtClose) {
        var control = BrokerProcess.start(builder.flags);
        var broker = new Ottla(control, null);
        List<String> groups = builder.redelivered == null ? groupsOfProperty() : builder.redelivered;
        if (groups == null) return broker;
        broker.startRedelivery(groups.toArray(String[]::new));
        synchronized (this) {
            running.put(broker, groups);
        }
        control.beforeClose = () -> {
            leave(broker);
            if (isJudgedAtClose) judge(System.err);
        };
        if (isJudgedAtClose) Runtime.getRuntime().addShutdownHook(new Thread(() -> judgeAtExit(broker)));
        return broker;
    }

    /** Tests often share a broker that nobody closes. Only `halt` can still change the exit code. */
    private void judgeAtExit(Ottla broker) {
        // Surefire no longer shows what goes to System.err.
        var err = BrokerProcess.UNCAPTURED_ERR;
        Runnable judgment = () -> {
            leave(broker);
            judge(err);
        };
        try {
            CompletableFuture.runAsync(judgment, task -> new Thread(task).start()).orTimeout(EXIT_SECONDS, SECONDS).join();
        } catch (CompletionException failure) {
            err.println(failure.getCause() instanceof TimeoutException ? TOO_LATE : failure.getCause().getMessage());
            Runtime.getRuntime().halt(1);
        }
    }

    /** Null if the property is off, and empty for all groups. */
    private static List<String> groupsOfProperty() {
        String text = BrokerProcess.setting("ottla.redeliver");
        // Unlike Maven, `java -Dottla.redeliver` gives the property an empty value.
        if (text == null) return System.getProperty("ottla.redeliver") == null ? null : List.of();
        if (text.matches("(?i)false|0")) return null;
        return text.matches("(?i)true|1") ? List.of() : List.of(text.strip().split("[,\\s]+"));
    }

    private synchronized void leave(Ottla broker) {
        List<String> chosen = running.remove(broker);
        if (chosen != null) report(broker, chosen);
    }

    /** Spring only logs an error of a broker that closes, so the error waits for the judgment. */
    private void report(Ottla broker, List<String> chosen) {
        try {
            reports.add(new Report(chosen, broker.redeliveries(), null));
        } catch (AssertionError | IllegalStateException problem) {
            reports.add(new Report(chosen, List.of(), problem));
        }
    }

    private synchronized void judge(PrintStream err) {
        running.forEach(this::report);
        if (reports.isEmpty()) return;
        var all = List.copyOf(reports);
        reports.clear();
        var groups = new TreeSet<String>();
        var counts = new ArrayList<Redelivery>();
        for (Report report : all) {
            if (report.problem != null) throw new AssertionError("ottla: " + report.problem.getMessage(), report.problem);
            counts.addAll(report.counts);
        }
        counts.stream().filter(one -> one.repeated() > 0).forEach(one -> groups.add(one.group()));
        long total = counts.stream().mapToLong(Redelivery::repeated).sum();
        String details = groups.stream().map(group -> describe(group, counts)).collect(joining(", "));
        String line = total == 0 ? "ottla: delivered no record twice."
                : "ottla: delivered " + total + (total == 1 ? " record" : " records") + " twice: " + details + ".";
        String missing = all.stream().flatMap(report -> report.chosen.stream())
                .distinct().filter(group -> !groups.contains(group)).collect(joining(", "));
        if (!missing.isEmpty()) {
            throw new AssertionError(line + " No record was redelivered to " + missing
                    + ". Check the name of each chosen group, and that it " + ADVICE + ".");
        }
        if (total == 0) throw new AssertionError(line + " Check that a consumer group " + ADVICE + ".");
        err.println(line);
    }

    private static String describe(String group, List<Redelivery> counts) {
        var own = counts.stream().filter(one -> one.group().equals(group)).toList();
        long aborted = own.stream().mapToLong(Redelivery::aborted).sum();
        String note = aborted == 0 ? "" : " (" + aborted + " after an aborted transaction)";
        return group + " " + own.stream().mapToLong(Redelivery::repeated).sum() + note;
    }
}
