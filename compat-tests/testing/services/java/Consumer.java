/** A consumer that can be slow or retry one record forever. See diagnoses/fixture.ts. */
final class Consumer {
    static void run(Service service) throws Exception {
        boolean retriesPoison = service.text("onPoison").equals("retry");
        Clients.consume(service, record -> {
            service.emit("received", "");
            Thread.sleep(service.option("handlerMs").asLong());
            if (!retriesPoison || !record.value().equals("poison")) return true;
            // Spring's error handler also backs off and seeks back.
            Thread.sleep(500);
            return false;
        });
    }
}
