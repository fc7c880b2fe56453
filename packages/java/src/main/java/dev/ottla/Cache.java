package dev.ottla;

import static java.lang.System.Logger.Level.WARNING;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.ottla.FileTrust.Kind;
import dev.ottla.FileTrust.UntrustedException;
import java.io.BufferedInputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/**
 * Directories that are filled once, and then shared by all builds of a user. A checksum finds what a power loss, a
 * killed build or a cleanup tool has corrupted, so nothing needs a lock or an fsync.
 */
final class Cache {
    interface Filler {
        void fill(Path directory) throws IOException;
    }

    private static final String CHECKSUM = "checksum";
    /** Brokers save V8's compiled code next to their files, and check it themselves. */
    private static final String CODE_CACHE = ".cache";

    private static final String ADVICE =
            "To use another cache, set ottla.cache or OTTLA_CACHE to a directory that only you can write to.";

    final FileTrust trust = new FileTrust();
    private final List<Path> roots = new ArrayList<>();

    /** The fallbacks are for containers without a home directory, or with a world-writable workspace. */
    Cache(UnaryOperator<String> settings) throws IOException {
        String chosen = settings.apply("ottla.cache");
        if (chosen != null) {
            roots.add(Path.of(chosen));
            return;
        }
        String ofSystem = settings.apply(NodeJs.IS_WINDOWS ? "LOCALAPPDATA" : "XDG_CACHE_HOME");
        Path ofUser = Path.of(Objects.requireNonNullElse(ofSystem, settings.apply("user.home") + "/.cache"), "ottla");
        if (ofUser.isAbsolute()) roots.add(ofUser);
        Path project = Path.of(settings.apply("user.dir"));
        roots.add(project.resolve(Files.exists(project.resolve("pom.xml")) ? "target" : "build")
                .resolve("ottla-cache"));
        if (!NodeJs.IS_WINDOWS) roots.add(Path.of(settings.apply("java.io.tmpdir"), "ottla-cache-" + trust.userId));
    }

    /** The directory with ottla's files from this jar. */
    Path ottla() throws IOException {
        try (var hash = Cache.class.getResourceAsStream("ottla.zip.sha256")) {
            return directory("ottla-" + new String(hash.readNBytes(16), UTF_8), Cache::unzip);
        }
    }

    /** Returns an intact directory that no other user can change. The filler must always write the same files. */
    Path directory(String name, Filler filler) throws IOException {
        var problems = new StringBuilder();
        for (Path root : roots) {
            Path directory;
            Path fresh;
            try {
                directory = trust.createDirectories(root).resolve(name);
                if (isIntact(directory)) return directory;
                fresh = Files.createTempDirectory(directory.getParent(), "unfinished-");
            } catch (UntrustedException error) {
                if (roots.size() > 1) Log.LOGGER.log(WARNING, "Skipping the cache " + root + ": " + error.getMessage());
                problems.append("- " + root + ": " + error.getMessage() + "\n");
                continue;
            } catch (IOException error) {
                problems.append("- " + root + ": The directory is not writable: " + error + "\n");
                continue;
            }
            try {
                filler.fill(fresh);
                publish(fresh, directory);
            } catch (IOException error) {
                // Otherwise another build was faster.
                if (!isIntact(directory)) throw error;
            } finally {
                delete(fresh);
            }
            return directory;
        }
        throw new IOException("There is no usable cache directory.\n" + problems + ADVICE);
    }

    private void publish(Path fresh, Path directory) throws IOException {
        try {
            Path checksum = Files.createFile(fresh.resolve(CHECKSUM));
            restrict(fresh);
            Files.writeString(checksum, checksum(fresh));
            install(fresh, directory);
        } catch (IOException error) {
            throw new IOException(
                    "Cannot write to " + directory + ": " + error + "\nDelete that directory. " + ADVICE, error);
        }
    }

    private boolean isIntact(Path directory) throws UntrustedException {
        try {
            return checksum(directory).equals(Files.readString(directory.resolve(CHECKSUM), ISO_8859_1));
        } catch (UntrustedException error) {
            throw error;
        } catch (IOException missingOrUnreadable) {
            return false;
        }
    }

    private String checksum(Path directory) throws IOException {
        return Long.toHexString(checksum(directory, "", new byte[1 << 16]));
    }

    /**
     * Covers the names, the contents and whether files are executable, in any order. Also checks who can change them.
     */
    private long checksum(Path path, String name, byte[] buffer) throws IOException {
        Kind kind = trust.checkContent(path);
        if (kind == Kind.DIRECTORY) {
            long sum = 0;
            for (String child : namesIn(path)) {
                if (!child.endsWith(CODE_CACHE))
                    sum += checksum(path.resolve(child), name.concat("/").concat(child), buffer);
            }
            return sum;
        }
        if (kind == Kind.OTHER) throw new IOException(path + " is neither a file nor a directory.");
        if (name.equals("/" + CHECKSUM)) return 0;
        var crc = new CRC32();
        crc.update(name.getBytes(UTF_8));
        crc.update(kind.ordinal());
        try (var file = new FileInputStream(path.toFile())) {
            for (int length; (length = file.read(buffer)) > 0; ) crc.update(buffer, 0, length);
        }
        return crc.getValue();
    }

    /** Does not trust the umask. The temporary directory itself stays private. */
    private static void restrict(Path directory) throws IOException {
        for (String name : namesIn(directory)) {
            Path path = directory.resolve(name);
            FileTrust.restrict(path);
            if (Files.isDirectory(path)) restrict(path);
        }
    }

    /**
     * Running brokers load files later, and other builds may do the same repair. So this renames single files into
     * place, and never touches an intact one.
     */
    private void install(Path fresh, Path target) throws IOException {
        if (Files.isDirectory(fresh)) {
            if (isOtherThanDirectory(target)) Files.deleteIfExists(target);
            trust.createContentDirectory(target);
            List<String> names = namesIn(fresh);
            for (String name : namesIn(target)) if (!names.contains(name)) delete(target.resolve(name));
            for (String name : names) install(fresh.resolve(name), target.resolve(name));
        } else if (!isSameContent(fresh, target)) {
            if (Files.isDirectory(target, NOFOLLOW_LINKS)) delete(target);
            Files.move(fresh, target, StandardCopyOption.ATOMIC_MOVE);
        }
    }

    /** The order of the two checks matters, because another build may create the directory between them. */
    private static boolean isOtherThanDirectory(Path path) {
        return Files.exists(path, NOFOLLOW_LINKS) && !Files.isDirectory(path, NOFOLLOW_LINKS);
    }

    private boolean isSameContent(Path fresh, Path target) throws IOException {
        return Files.isRegularFile(target, NOFOLLOW_LINKS)
                && trust.checkContent(target) == trust.checkContent(fresh)
                && Files.isReadable(target)
                && Files.mismatch(fresh, target) == -1;
    }

    private static void unzip(Path directory) throws IOException {
        try (var zip = new ZipInputStream(new BufferedInputStream(Cache.class.getResourceAsStream("ottla.zip")))) {
            for (ZipEntry entry; (entry = zip.getNextEntry()) != null; ) {
                Path file = directory.resolve(entry.getName());
                Files.createDirectories(file.getParent());
                Files.copy(zip, file);
            }
        }
    }

    private static List<String> namesIn(Path directory) throws IOException {
        String[] names = directory.toFile().list();
        if (names == null) throw new IOException("The directory " + directory + " cannot be read.");
        return List.of(names);
    }

    /** Does not follow links. */
    private static void delete(Path path) throws IOException {
        if (Files.isDirectory(path, NOFOLLOW_LINKS)) for (String name : namesIn(path)) delete(path.resolve(name));
        Files.deleteIfExists(path);
    }
}
