import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.PrintStream;
import java.util.concurrent.CountDownLatch;

/** The options, events and thread of one running service. */
final class Service {
    interface Body {
        void run(Service service) throws Exception;
    }

    private final int id;
    private final PrintStream events;
    private final CountDownLatch stopRequested = new CountDownLatch(1);
    private volatile ObjectNode options;

    Service(int id, ObjectNode options, PrintStream events) {
        this.id = id;
        this.options = options;
        this.events = events;
    }

    JsonNode option(String name) {
        return options.path(name);
    }

    String text(String option) {
        return option(option).asText();
    }

    boolean is(String option) {
        return option(option).asBoolean();
    }

    void emit(String event, Object detail) {
        events.println((id + " " + event + " " + detail).replace('\n', ' '));
    }

    boolean isStopping() {
        return stopRequested.getCount() == 0;
    }

    void awaitStopRequest() throws InterruptedException {
        stopRequested.await();
    }

    void start(Body body) {
        new Thread(() -> {
            try {
                body.run(this);
            } catch (Exception error) {
                emit("failed", error);
            }
            emit("exited", "");
        }).start();
    }

    void update(ObjectNode changes) {
        options = options.deepCopy().setAll(changes);
        emit("updated", "");
    }

    void requestStop() {
        stopRequested.countDown();
    }
}
