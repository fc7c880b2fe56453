package harness;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** The client of node-server.ts, the process in which the nodes of this worker run. */
final class NodeServer {
  record Quorum(
      boolean isActiveController,
      int leaderId,
      int epoch,
      long appliedOffset,
      long endOffset,
      long uncleanElections) {}

  private static final ObjectMapper JSON = new ObjectMapper();

  static void run(String command, Object... args) {
    query(Object.class, command, args);
  }

  static <T> T query(Class<T> resultType, String command, Object... args) {
    var address = UnixDomainSocketAddress.of(System.getProperty("harness.socket"));
    try (var channel = SocketChannel.open(address)) {
      String request = JSON.writeValueAsString(Map.of("command", command, "args", args)) + "\n";
      channel.write(StandardCharsets.UTF_8.encode(request));
      JsonNode response = JSON.readTree(Channels.newInputStream(channel).readAllBytes());
      if (response.isMissingNode()) throw new IOException("The node server has exited.");
      if (response.has("error")) throw new IllegalStateException(response.get("error").asText());
      return JSON.convertValue(response.get("result"), resultType);
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }
}
