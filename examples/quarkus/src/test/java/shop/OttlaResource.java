package shop;

import dev.ottla.Ottla;
import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import java.util.HashMap;
import java.util.Map;

@QuarkusTestResource(OttlaResource.class)
public class OttlaResource implements QuarkusTestResourceLifecycleManager {
    private Ottla kafka;

    @Override
    public Map<String, String> start() {
        kafka = Ottla.builder().topics("orders", "invoices").startFor("quarkus");
        var properties = new HashMap<String, String>();
        kafka.clientProperties().forEach((name, value) -> properties.put("kafka." + name, value.toString()));
        return properties;
    }

    @Override
    public void inject(TestInjector injector) {
        injector.injectIntoFields(kafka, new TestInjector.MatchesType(Ottla.class));
    }

    @Override
    public void stop() {
        if (kafka != null) kafka.close();
    }
}
