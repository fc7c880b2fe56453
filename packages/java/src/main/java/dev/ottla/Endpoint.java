package dev.ottla;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.Serializable;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLDecoder;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The URL of a registry or a proxy, separated from its credentials.
 *
 * @param login {@code user:password}, or null
 */
record Endpoint(URL url, String login) implements Serializable {
    private static final Pattern PARTS = Pattern.compile("(?i)(https?://)(?:([^/]*)@)?([^/\\s]\\S*)");

    /** The error names only the {@code source} of the text, because the text may contain a password. */
    static Endpoint parse(String text, String source) throws IOException {
        var parts = PARTS.matcher(text.strip());
        if (!parts.matches()) throw invalid(source);
        try {
            return new Endpoint(new URL(parts.group(1) + parts.group(3)), decodeLogin(parts.group(2)));
        } catch (MalformedURLException quotesTheText) {
            throw invalid(source);
        }
    }

    static IOException invalid(String source) {
        return new IOException(source + " must be a URL like http://host:8080 or http://user:password@host:8080. "
                + "Write a / in a password as %2F.");
    }

    private static String decodeLogin(String text) {
        if (text == null) return null;
        // URLDecoder would reject a lone %, and take + for a space.
        String login =
                URLDecoder.decode(text.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2B"), UTF_8);
        return login.contains(":") ? login : login + ":";
    }

    int port() {
        return url.getPort() == -1 ? url.getDefaultPort() : url.getPort();
    }

    String origin() {
        String host = url.getHost().toLowerCase(Locale.ROOT);
        return url.getProtocol() + "://" + host + (port() == url.getDefaultPort() ? "" : ":" + port());
    }

    /**
     * The result is safe to log. Some registries have a token in the path, and redirects often have one in the query.
     */
    @Override
    public String toString() {
        return origin();
    }
}
