package dev.ottla;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.*;
import java.net.*;
import java.util.*;
import java.util.concurrent.*;

/** An HTTP proxy for which every host is this machine. So a name like npm.invalid can be reached only through it. */
final class LocalProxy implements AutoCloseable {
    /** The first line and the headers of each request. */
    final List<String> requests = new CopyOnWriteArrayList<>();
    /** The user:password that it demands, or null. */
    volatile String login;

    volatile List<String> schemes = List.of("Basic realm=\"test\"");
    private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getByName("127.0.0.1"));
    private final ExecutorService threads = Executors.newCachedThreadPool();

    LocalProxy() throws IOException {
        threads.submit(() -> {
            while (true) {
                Socket client = server.accept();
                threads.submit(() -> serve(client));
            }
        });
    }

    int port() {
        return server.getLocalPort();
    }

    private Void serve(Socket client) throws IOException {
        try (client) {
            var input = new DataInputStream(client.getInputStream());
            var output = client.getOutputStream();
            String head = "";
            while (!head.endsWith("\r\n\r\n")) head += (char) input.readByte();
            requests.add(head);
            if (login != null && !head.contains("Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)))) {
                String response = "HTTP/1.0 407 Log in\r\n";
                for (String scheme : schemes) response += "Proxy-Authenticate: " + scheme + "\r\n";
                output.write((response + "\r\n").getBytes(UTF_8));
                return null;
            }
            boolean isTunnel = head.startsWith("CONNECT");
            int port = URI.create((isTunnel ? "//" : "") + head.split(" ")[1]).getPort();
            try (var upstream = new Socket("127.0.0.1", port)) {
                if (isTunnel) output.write("HTTP/1.0 200 OK\r\n\r\n".getBytes(UTF_8));
                else
                    upstream.getOutputStream()
                            .write(head.replaceAll("Proxy-.*\r\n", "").getBytes(UTF_8));
                threads.submit(() -> input.transferTo(upstream.getOutputStream()));
                upstream.getInputStream().transferTo(output);
            }
            return null;
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        threads.shutdown();
    }
}
