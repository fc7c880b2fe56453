import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.HashMap;
import java.util.Map;

/** The host for Java. See ../README.md for the protocol. */
public final class Host {
    private static final Map<String, Service.Body> SERVICES = Map.of(
        "consumer", Consumer::run,
        "copier", Copier::run,
        "relay", Relay::run,
        "billing", PlainBilling::run,
        "spring-billing", SpringBilling::run,
        "streams-billing", StreamsBilling::run,
        "wallet", SpringWallet::run,
        "spring-defaults", SpringDefaults::run,
        "snippet", Snippet::run,
        "slow-streams", SlowStreams::run);

    public static void main(String[] args) throws IOException {
        var input = new BufferedReader(new InputStreamReader(System.in));
        var json = new ObjectMapper();
        Map<Integer, Service> services = new HashMap<>();
        var events = System.out;
        // Log4j writes to System.out, where it could split the line of an event.
        System.setOut(System.err);
        events.println("0 ready");
        for (String line; (line = input.readLine()) != null; ) {
            var request = json.readTree(line);
            var options = (ObjectNode) request.get("options");
            var service = services.computeIfAbsent(
                request.get("id").asInt(), id -> new Service(id, options, events));
            switch (request.get("command").asText()) {
                case "run" -> service.start(SERVICES.get(request.get("name").asText()));
                case "stop" -> service.requestStop();
                default -> service.update(options);
            }
        }
        System.exit(0);
    }
}
