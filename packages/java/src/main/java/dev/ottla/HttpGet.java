package dev.ottla;

import java.io.File;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import javax.net.ssl.SSLHandshakeException;

/**
 * One request, whose response is saved in a file. {@code authorization} and {@code proxy} can be null.
 *
 * <p>By default, the JDK refuses Basic authentication at a proxy for HTTPS. The property that allows it applies to the
 * whole JVM, and is read only once. So a request that has a login for its proxy runs in a child JVM.
 */
record HttpGet(Endpoint target, String authorization, Endpoint proxy, File file) implements Serializable {
    private static final int TIMEOUT_MS = 30_000;
    /** The system properties that the child needs, such as those for the trust store. */
    private static final String NETWORK_PROPERTIES = "(javax?\\.net|jdk\\.(net|tls)|https?)\\..*";

    /** Both are null if the file was saved. */
    record Result(String redirect, String problem) implements Serializable {}

    Result send() throws IOException {
        return proxy == null || proxy.login() == null ? sendHere() : sendInChild();
    }

    private Result sendHere() throws IOException {
        var http = open();
        http.setConnectTimeout(TIMEOUT_MS);
        http.setReadTimeout(TIMEOUT_MS);
        http.setInstanceFollowRedirects(false);
        // Java's default prefers HTML.
        http.setRequestProperty("Accept", "*/*");
        if (authorization != null) http.setRequestProperty("Authorization", authorization);
        try {
            int status = http.getResponseCode();
            String location = status / 100 == 3 ? http.getHeaderField("Location") : null;
            if (location != null) return new Result(location, null);
            if (status != 200) return new Result(null, "HTTP " + status + "." + advice(status));
            Files.copy(http.getInputStream(), file.toPath());
            return new Result(null, null);
        } catch (SSLHandshakeException error) {
            return new Result(null, error + ". Add your company's certificate to the JVM's trust store.");
        } catch (IOException error) {
            // Java reports a refused tunnel only in the message. Some proxies answer a wrong password with 401.
            return new Result(
                    null, error + "." + (error.toString().matches(".*Proxy returns .* 40[17].*") ? advice(407) : ""));
        } finally {
            http.disconnect();
        }
    }

    private HttpURLConnection open() throws IOException {
        var url = target.url();
        if (proxy != null) {
            var address = InetSocketAddress.createUnresolved(proxy.url().getHost(), proxy.port());
            return (HttpURLConnection) url.openConnection(new Proxy(Proxy.Type.HTTP, address));
        }
        // Unless NO_PROXY has overruled the JVM's HTTP proxy, the JVM may still choose a SOCKS proxy or that of the
        // system.
        boolean isOverruled = System.getProperty(url.getProtocol() + ".proxyHost") != null;
        return (HttpURLConnection) (isOverruled ? url.openConnection(Proxy.NO_PROXY) : url.openConnection());
    }

    private static String advice(int status) {
        return switch (status) {
            case 401, 403 -> " Check the credentials for this registry in .npmrc.";
            case 404 -> " The registry must mirror the packages of registry.npmjs.org.";
            case 407 -> " Check the login of the proxy, as in HTTPS_PROXY=http://user:password@host:8080.";
            default -> "";
        };
    }

    private Result sendInChild() throws IOException {
        var properties = new Properties();
        for (String name : System.getProperties().stringPropertyNames()) {
            if (name.matches(NETWORK_PROPERTIES)) properties.setProperty(name, System.getProperty(name));
        }
        var child = startChild();
        // Other users can see the arguments of a process, but not its input.
        try (var input = new ObjectOutputStream(child.getOutputStream())) {
            input.writeObject(properties);
            input.writeObject(this);
            input.flush();
            return (Result) new ObjectInputStream(child.getInputStream()).readObject();
        } catch (IOException | ClassNotFoundException error) {
            throw new IOException("The JVM that logs in at the proxy " + proxy + " gave no result: " + error, error);
        } finally {
            child.destroy();
        }
    }

    private static Process startChild() throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        // The JVM would write its warnings to the output, which has the result.
        var builder = new ProcessBuilder(java, "-Xlog:disable", "-cp", ownJar().toString(), HttpGet.class.getName());
        // A JVM prints these variables, which can contain passwords.
        builder.environment().keySet().removeAll(List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"));
        return builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
    }

    private static Path ownJar() throws IOException {
        try {
            return Path.of(HttpGet.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
        } catch (URISyntaxException error) {
            throw new IOException(error);
        }
    }

    /** The child JVM. */
    public static void main(String[] arguments) throws IOException, ClassNotFoundException {
        var input = new ObjectInputStream(System.in);
        System.getProperties().putAll((Properties) input.readObject());
        System.setProperty("jdk.http.auth.tunneling.disabledSchemes", "");
        // npm uses Basic, so that is what the login is for. Java would spend its only attempt on NTLM if a proxy offers
        // both.
        System.getProperties().putIfAbsent("http.auth.preference", "Basic");
        var request = (HttpGet) input.readObject();
        Authenticator.setDefault(new ProxyLogin(request.proxy.login()));
        try (var output = new ObjectOutputStream(System.out)) {
            output.writeObject(request.sendHere());
        }
    }

    /** Provides the credentials only once. Java would try a wrong password 20 times, which can lock the account. */
    private static final class ProxyLogin extends Authenticator {
        private final String[] userAndPassword;
        private boolean isUsed;

        ProxyLogin(String login) {
            userAndPassword = login.split(":", 2);
        }

        @Override
        protected PasswordAuthentication getPasswordAuthentication() {
            if (isUsed || getRequestorType() != RequestorType.PROXY) return null;
            // Kerberos comes first if the proxy offers it, and must not use up the attempt.
            if (getRequestingScheme().matches("(?i)negotiate|kerberos")) return null;
            isUsed = true;
            return new PasswordAuthentication(userAndPassword[0], userAndPassword[1].toCharArray());
        }
    }
}
