package harness;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.NoRouteToHostException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Hands out the ports that the driver has reserved for this worker, in rotation. If the system
 * chose them, it could give the port of a stopped node to another worker or to a client.
 */
public final class Ports {
  private static final String[] RESERVED = System.getProperty("harness.ports").split(",");
  private static final AtomicInteger takenCount = new AtomicInteger();
  private static final AtomicInteger testNumber = new AtomicInteger();

  /** Replaces port 0 with a reserved port. */
  public static InetSocketAddress assign(InetSocketAddress address) {
    return address.getPort() == 0 ? new InetSocketAddress(address.getAddress(), next()) : address;
  }

  public static Seq<Integer> take(int count) {
    return CollectionConverters.asScala(Stream.generate(Ports::next).limit(count).toList()).toSeq();
  }

  private static int next() {
    return Integer.parseInt(RESERVED[takenCount.getAndIncrement() % RESERVED.length]);
  }

  public static int testNumber() {
    return testNumber.get();
  }

  static void endTest() {
    testNumber.incrementAndGet();
  }

  /** Keeps a client that an earlier test has left open away from the next node on its port. */
  public static void checkClient(int testNumberOfClient) throws IOException {
    if (testNumberOfClient != testNumber()) {
      throw new IOException("The test that created this client has ended.");
    }
  }

  /** A test expects that nobody answers at a private address, but in some networks a host does. */
  public static void checkLocal(InetSocketAddress target) throws IOException {
    // The client reports an unresolved name itself.
    if (target.isUnresolved()) return;
    InetAddress address = target.getAddress();
    if (address.isLoopbackAddress() || address.isAnyLocalAddress()) return;
    if (NetworkInterface.getByInetAddress(address) == null) {
      throw new NoRouteToHostException("Tests must not connect to another machine: " + target);
    }
  }
}
