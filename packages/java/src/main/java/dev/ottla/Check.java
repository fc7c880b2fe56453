package dev.ottla;

import com.google.gson.JsonObject;
import dev.ottla.Results.GuaranteeReport;

/** Calls the test's functions for {@link Ottla#checkGuarantee}. The broker chooses each step. */
final class Check {
    private final Control control;
    private final Ottla.Input input;
    private final Sink sink;
    private AutoCloseable pendingUndo;

    private record Step(int id, String action, Integer input, GuaranteeReport report) {}

    Check(Control control, Ottla.Input input, Sink sink) {
        this.control = control;
        this.input = input;
        this.sink = sink;
    }

    GuaranteeReport run(JsonObject options) throws Exception {
        if (sink != null) options.add("sink", Json.object("canFail", sink.fail() != null));
        Step step = request("startCheck", options);
        // With try-with-resources, an undo that fails does not hide the verdict.
        try (AutoCloseable cleanup = this::undo) {
            while (step.action != null) {
                Long count = perform(step);
                step = request("continueCheck", Json.object("id", step.id, "count", count));
            }
            return step.report;
        } catch (Throwable error) {
            try {
                control.callUninterruptibly("continueCheck", Json.object("id", step.id, "cancel", true));
            } catch (AssertionError | RuntimeException other) {
                error.addSuppressed(other);
            }
            // An interrupt ends the check in the same way if it hits a helper that the test's function has called.
            if (error.getCause() instanceof InterruptedException interrupt && Thread.interrupted()) throw interrupt;
            throw error;
        }
    }

    /** Returns the count if the step asks for one, and otherwise null. */
    private Long perform(Step step) throws Exception {
        switch (step.action) {
            case "produce" -> input.produce(step.input);
            case "count" -> {
                return sink.count().effectsOf(step.input);
            }
            case "block" -> keepUndo("block", sink.block().call());
            case "fail" -> keepUndo("fail", sink.fail().call());
            case "undo" -> undo();
            default -> throw new IllegalStateException("The broker asks for the unknown action " + step.action + ".");
        }
        return null;
    }

    private void keepUndo(String name, AutoCloseable undo) {
        if (undo == null)
            throw new IllegalArgumentException(
                    "The sink's " + name + " must return an AutoCloseable that undoes it, not null.");
        pendingUndo = undo;
    }

    private void undo() throws Exception {
        AutoCloseable undo = pendingUndo;
        if (undo == null) return;
        pendingUndo = null;
        // A connection pool may refuse to work for an interrupted thread.
        boolean wasInterrupted = Thread.interrupted();
        try {
            undo.close();
        } finally {
            if (wasInterrupted) Thread.currentThread().interrupt();
        }
    }

    private Step request(String method, JsonObject arguments) throws InterruptedException {
        return Json.RESULTS.fromJson(control.callInterruptibly(method, arguments), Step.class);
    }
}
