package shop;

import io.vertx.core.json.JsonObject;
import jakarta.enterprise.context.ApplicationScoped;
import org.eclipse.microprofile.reactive.messaging.Incoming;
import org.eclipse.microprofile.reactive.messaging.Outgoing;

/** Writes an invoice for each order that is not free. */
@ApplicationScoped
public class Billing {
    @Incoming("orders")
    @Outgoing("invoices")
    public String bill(String order) {
        long cents = new JsonObject(order).getLong("cents");
        if (cents == 0) return null;
        return JsonObject.of("cents", Math.round(cents * 1.2)).encode();
    }
}
