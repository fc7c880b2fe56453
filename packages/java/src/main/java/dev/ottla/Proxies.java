package dev.ottla;

import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.URL;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** Chooses the proxy for a URL: that of the JVM's properties, or else npm's, or else that of the environment. */
record Proxies(UnaryOperator<String> settings, NpmConfig npm) {
    private static final String BYTE = "(?:25[0-5]|2[0-4]\\d|1?\\d?\\d)";
    private static final String IPV4 = BYTE + "(?:\\." + BYTE + "){3}";
    private static final Pattern NETWORK = Pattern.compile("(" + IPV4 + ")/(\\d\\d?)");

    /** Returns null for a direct connection. */
    Endpoint choose(Endpoint target) throws IOException {
        String exceptions = setting("no_proxy", "") + "," + Objects.requireNonNullElse(npm.lookUp("noproxy"), "");
        for (String entry : exceptions.toLowerCase(Locale.ROOT).split("[,\\s]+")) {
            if (!entry.isEmpty() && matches(entry, target)) return null;
        }
        String scheme = target.url().getProtocol();
        if (settings.apply(scheme + ".proxyHost") != null) return ofJvm(target.url());
        for (String key : List.of("https-proxy", "proxy")) {
            if (npm.get(key) != null) return parse(npm.get(key), "npm's " + key);
        }
        for (String name : List.of(scheme + "_proxy", "https_proxy", "http_proxy")) {
            if (settings.apply(name) != null) return parse(settings.apply(name), name.toUpperCase(Locale.ROOT));
        }
        return null;
    }

    /** The JDK itself does not read proxyUser and proxyPassword, but Gradle and others do. */
    private Endpoint ofJvm(URL target) throws IOException {
        for (String glob :
                setting("http.nonProxyHosts", "localhost|127.*|[::1]").split("\\|")) {
            if (matchesGlob(glob.strip(), target.getHost())) return null;
        }
        String prefix = target.getProtocol() + ".proxy";
        String address = settings.apply(prefix + "Host") + ":" + setting(prefix + "Port", "" + target.getDefaultPort());
        String user = settings.apply(prefix + "User");
        String login = user == null ? null : user + ":" + setting(prefix + "Password", "");
        return new Endpoint(
                parse(address, prefix + "Host with " + prefix + "Port").url(), login);
    }

    private static Endpoint parse(String text, String source) throws IOException {
        // Java cannot use TLS to a proxy.
        if (text.strip().matches("(?is)(https|socks\\w*)://.*")) {
            throw new IOException(
                    source + " must begin with http://, because the jar supports no other kind of proxy.");
        }
        var proxy = Endpoint.parse(text.contains("://") ? text : "http://" + text.strip(), source);
        // A path would be the rest of a password with a slash.
        if (proxy.url().getFile().length() > 1) throw Endpoint.invalid(source);
        return proxy;
    }

    /** An entry of NO_PROXY is a network, or an address or a domain with its subdomains, with or without a port. */
    private static boolean matches(String entry, Endpoint target) throws IOException {
        String host = target.url().getHost();
        var network = NETWORK.matcher(entry);
        if (network.matches()) {
            int hostBits = Integer.SIZE - Integer.parseInt(network.group(2));
            return host.matches(IPV4) && bits(host).xor(bits(network.group(1))).bitLength() <= hostBits;
        }
        if (host.equalsIgnoreCase("[" + entry + "]")) return true;
        String name = entry.replaceFirst("^\\*?\\.", "").replaceFirst(":" + target.port() + "$", "");
        return matchesGlob(name, host) || matchesGlob("*." + name, host);
    }

    private static boolean matchesGlob(String glob, String host) {
        return host.matches("(?i)" + Pattern.quote(glob).replace("*", "\\E.*\\Q"));
    }

    private static BigInteger bits(String address) throws IOException {
        return new BigInteger(1, InetAddress.getByName(address).getAddress());
    }

    private String setting(String name, String ifUnset) {
        return Objects.requireNonNullElse(settings.apply(name), ifUnset);
    }
}
