package dev.ottla;

import static java.lang.System.Logger.Level.INFO;

import java.io.IOException;
import java.net.URL;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.UnaryOperator;

/** Gets the package of Node.js from the user's npm registry. */
final class Download {
    private static final int MAX_REDIRECTS = 10;

    private final UnaryOperator<String> settings;
    private final NpmConfig npm;

    Download(UnaryOperator<String> settings) throws IOException {
        this.settings = settings;
        npm = new NpmConfig(settings);
    }

    /** {@code path} is relative to the registry. */
    void save(String path, Path file) throws IOException {
        Endpoint registry = inRegistry(path);
        String authorization = npm.authorization(registry);
        Endpoint target = registry;
        for (int redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
            Endpoint proxy = new Proxies(settings, npm).choose(target);
            String route = target + (proxy == null ? "" : " through the proxy " + proxy);
            Log.LOGGER.log(INFO, "Downloading Node.js from " + route);
            // Registries often redirect to a storage service, which must not get their credentials.
            boolean isRegistry = target.origin().equalsIgnoreCase(registry.origin());
            var result = new HttpGet(target, isRegistry ? authorization : null, proxy, file.toFile()).send();
            if (result.problem() != null) throw new IOException(route + " failed with " + result.problem());
            if (result.redirect() == null) return;
            target = Endpoint.parse(new URL(target.url(), result.redirect()).toString(), "The redirect from " + target);
        }
        throw new IOException(registry + " redirected more than " + MAX_REDIRECTS + " times.");
    }

    private Endpoint inRegistry(String path) throws IOException {
        String mirror = settings.apply("ottla.mirror");
        String url =
                mirror != null ? mirror : Objects.requireNonNullElse(npm.get("registry"), "https://registry.npmjs.org");
        String source = mirror != null ? "ottla.mirror or OTTLA_MIRROR" : "npm's registry";
        return Endpoint.parse(url.strip().replaceAll("/+$", "") + "/" + path, source);
    }
}
