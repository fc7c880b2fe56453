public interface Handler {
    void handle(String value, Sender sender) throws Exception;

    interface Sender {
        void send(String topic, String value) throws Exception;
    }
}
