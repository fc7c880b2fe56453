import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ottla.Ottla;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.util.StringJoiner;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.springframework.beans.factory.annotation.Autowired;

/** The suite generates subclasses that have an annotation with the options. */
@TestMethodOrder(MethodOrderer.MethodName.class)
abstract class Steps {
    /** Without Spring, @OttlaTest fills this field. */
    @Autowired Ottla kafka;

    @Test
    void prepare() throws IOException {
        report("prepare", kafka);
    }

    @Test
    void probe() throws IOException {
        report("probe", kafka);
    }

    /** Sends the variables of a broker to the suite, and waits until the suite has used it. */
    static void report(String step, Ottla broker) throws IOException {
        var body = new StringJoiner("&");
        broker.env().forEach((name, value) -> body.add(name + "=" + URLEncoder.encode(value, UTF_8)));
        String query = "?pid=" + ProcessHandle.current().pid() + "&waitTimeout=" + broker.info().waitTimeout();
        var connection = URI.create(System.getenv("SUITE_URL") + "/" + step + query).toURL().openConnection();
        connection.setDoOutput(true);
        connection.getOutputStream().write(body.toString().getBytes(UTF_8));
        connection.getInputStream().close();
    }
}
