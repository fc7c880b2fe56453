package dev.ottla;

import static java.lang.System.Logger.Level.WARNING;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * npm's configuration. The variables npm_config_* override the project's .npmrc, then the user's, then the global one.
 */
final class NpmConfig {
    private static final Pattern ENTRY = Pattern.compile("([^#;=]+?)\\s*=\\s*(.*)");
    private static final Pattern QUOTED = Pattern.compile("([\"'])(.*)\\1\\s*([#;].*)?");
    /** With the question mark, a variable that is not set is empty. */
    private static final Pattern VARIABLE = Pattern.compile("\\$\\{([^${}?]+)(\\?)?}");

    private final UnaryOperator<String> settings;
    private final Map<String, String> entries = new HashMap<>();

    NpmConfig(UnaryOperator<String> settings) throws IOException {
        this.settings = settings;
        for (Path file : files()) load(file);
        // The other files can say where the global one is.
        loadLocationsFromBuiltinFile();
        Path global = globalFile();
        if (global != null) load(global);
    }

    private void load(Path file) throws IOException {
        if (Files.isRegularFile(file) && Files.isReadable(file)) read(file).forEach(entries::putIfAbsent);
    }

    /** Debian, Homebrew and the installer for Windows move the global file with an npmrc in npm's own directory. */
    private void loadLocationsFromBuiltinFile() throws IOException {
        Path npm = findOnPath("npm");
        if (npm == null) return;
        for (String name : List.of("../npmrc", "node_modules/npm/npmrc")) {
            Path file = npm.resolveSibling(name);
            if (!Files.isRegularFile(file) || !Files.isReadable(file)) continue;
            var builtin = read(file);
            builtin.keySet().retainAll(List.of("globalconfig", "prefix"));
            builtin.forEach(entries::putIfAbsent);
        }
    }

    /** Returns null if the key is missing or empty. */
    String get(String key) throws IOException {
        String value = lookUp(key);
        if (value == null) return null;
        var unset = VARIABLE.matcher(value);
        if (unset.find())
            throw new IOException("Set the variable " + unset.group(1) + ", which npm's " + key + " refers to.");
        return value;
    }

    /**
     * The Authorization header, or null. Of keys like //host/path/:_authToken, the one with the longest path counts.
     */
    String authorization(Endpoint target) throws IOException {
        String scope =
                target.origin().replaceFirst("^https?:", "") + target.url().getPath();
        // Each step removes the last slash or the last name.
        for (; !scope.equals("//"); scope = scope.replaceFirst("(/|[^/]+)$", "")) {
            String token = credential(scope + ":_authToken");
            if (token != null) return "Bearer " + token;
            String encodedLogin = credential(scope + ":_auth");
            if (encodedLogin != null) return "Basic " + encodedLogin;
            String user = credential(scope + ":username");
            String password = credential(scope + ":_password");
            if (user != null && password != null) return basic(user + ":" + decodePassword(password));
        }
        return target.login() == null ? null : basic(target.login());
    }

    private static String basic(String login) {
        return "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8));
    }

    private static String decodePassword(String encoded) throws IOException {
        try {
            return new String(Base64.getDecoder().decode(encoded), UTF_8);
        } catch (IllegalArgumentException quotesThePassword) {
            throw new IOException("The _password in .npmrc must be encoded with Base64.");
        }
    }

    /** Many projects name a token that only their release job has, and a download may not need it. */
    private String credential(String key) {
        String value = lookUp(key);
        if (value == null) return null;
        var unset = VARIABLE.matcher(value);
        // `base64` wraps its lines. Java would reject such a header with a message that quotes it.
        if (!unset.find()) return value.replaceAll("\\R", "");
        Log.LOGGER.log(
                WARNING, "Skipping credentials in .npmrc, because the variable " + unset.group(1) + " is not set.");
        return null;
    }

    /** Like {@link #get}, but leaves a variable that is not set in the value, as npm does. */
    String lookUp(String key) {
        String variable = settings.apply("npm_config_" + (key.startsWith("//") ? key : key.replace('-', '_')));
        if (variable == null) variable = settings.apply("npm_config_" + key);
        String value = expand(variable == null ? entries.getOrDefault(key, "") : variable);
        return List.of("", "null", "false").contains(value) ? null : value;
    }

    private String expand(String text) {
        return VARIABLE.matcher(text).replaceAll(variable -> {
            String ifUnset = variable.group(2) == null ? variable.group() : "";
            return Matcher.quoteReplacement(Objects.requireNonNullElse(settings.apply(variable.group(1)), ifUnset));
        });
    }

    /** The most important file comes first. */
    private List<Path> files() throws IOException {
        var homes = Stream.of("HOME", "user.home")
                .map(settings)
                .filter(Objects::nonNull)
                .map(Path::of)
                .toList();
        Path module = Path.of(settings.apply("user.dir"));
        var files = new ArrayList<>(List.of(module.resolve(".npmrc")));
        // Tests run in the directory of their module, but the file is often in the root of the project.
        for (Path parent = module.getParent(); parent != null && !homes.contains(parent); parent = parent.getParent()) {
            Path file = parent.resolve(".npmrc");
            // With a file in a directory like /tmp, another user could have any variable sent to their server.
            if (Files.exists(file) && Files.getOwner(file).equals(Files.getOwner(module))) files.add(file);
        }
        Path ofUser = path("userconfig");
        if (ofUser == null) homes.forEach(home -> files.add(home.resolve(".npmrc")));
        else files.add(ofUser);
        return files;
    }

    /** The file of {@code npm config set --global}, or null. By default, it is in the installation of Node.js. */
    private Path globalFile() throws IOException {
        if (path("globalconfig") != null) return path("globalconfig");
        if (path("prefix") != null) return path("prefix").resolve("etc/npmrc");
        Path node = findOnPath("node");
        return node == null ? null : node.resolveSibling("../etc/npmrc");
    }

    /** Returns the target if the command is a symbolic link, and null if there is no such command. */
    private Path findOnPath(String command) throws IOException {
        for (String directory :
                Objects.requireNonNullElse(settings.apply("PATH"), "").split(File.pathSeparator)) {
            var file = new File(directory, command);
            if (file.isFile()) return file.toPath().toRealPath();
        }
        return null;
    }

    /** Returns null if the key is missing or empty. */
    private Path path(String key) {
        String value = lookUp(key);
        if (value == null) return null;
        if (!value.startsWith("~/")) return Path.of(value);
        return Path.of(
                Objects.requireNonNullElse(settings.apply("HOME"), settings.apply("user.home")), value.substring(2));
    }

    private Map<String, String> read(Path file) throws IOException {
        var found = new HashMap<String, String>();
        // Editors on Windows may start the file with a byte order mark.
        for (String line : new String(Files.readAllBytes(file), UTF_8)
                .replace("\uFEFF", "")
                .split("\\R")) {
            // npm does not use the entries of a section, and a section ends only at the next one.
            if (line.matches("\\[[^]]*]\\s*")) break;
            var entry = ENTRY.matcher(line.strip());
            if (!entry.matches()) continue;
            String key = expand(unquote(entry.group(1)));
            String value = unquote(entry.group(2));
            if (key.endsWith("[]")) found.merge(key.replace("[]", ""), value, (list, item) -> list + "," + item);
            else found.put(key, value);
        }
        return found;
    }

    /** Outside of quotes, # and ; start a comment unless they follow a backslash. */
    private static String unquote(String text) {
        var quoted = QUOTED.matcher(text);
        if (quoted.matches()) return quoted.group(2);
        return text.replaceFirst("(?<!\\\\)[#;].*", "")
                .replaceAll("\\\\([#;\\\\])", "$1")
                .strip();
    }
}
