package dev.ottla;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** Folders that are filled once, and then shared by all builds of a user. */
final class Cache {
    interface Filler {
        void fill(Path folder) throws IOException;
    }

    private final List<Path> roots;

    /**
     * We run what the cache contains, so it is never in the temporary folder, where other users can
     * write. The build's own folder serves in containers whose user has no home.
     */
    Cache(UnaryOperator<String> settings) {
        String chosen = settings.apply("ottla.cache");
        String ofSystem = settings.apply(NodeJs.IS_WINDOWS ? "LOCALAPPDATA" : "XDG_CACHE_HOME");
        Path ofUser = Path.of(Objects.requireNonNullElse(ofSystem, settings.apply("user.home") + "/.cache"), "ottla");
        Path ofBuild = Path.of(Files.exists(Path.of("pom.xml")) ? "target" : "build", "ottla-cache");
        if (chosen != null) roots = List.of(Path.of(chosen));
        else roots = ofUser.isAbsolute() ? List.of(ofUser, ofBuild) : List.of(ofBuild);
    }

    /** The folder with ottla's files from this jar. */
    Path ottla() throws IOException {
        try (var hash = Cache.class.getResourceAsStream("ottla.zip.sha256")) {
            return folder("ottla-" + new String(hash.readNBytes(16), UTF_8), Cache::unzip);
        }
    }

    /** A folder gets its name only when it is complete, so parallel and killed builds do no harm. */
    Path folder(String name, Filler filler) throws IOException {
        var problems = new ArrayList<IOException>();
        for (Path root : roots) {
            Path folder = root.resolve(name).toAbsolutePath();
            if (Files.isDirectory(folder)) return folder;
            Path temporary;
            try {
                temporary = Files.createTempDirectory(Files.createDirectories(root), "unfinished-");
            } catch (IOException error) {
                problems.add(error);
                continue;
            }
            try {
                // Unlike the temporary folder, this one has the usual permissions.
                Path content = Files.createDirectory(temporary.resolve(name));
                filler.fill(content);
                Files.move(content, folder, StandardCopyOption.ATOMIC_MOVE);
            } catch (IOException error) {
                // Otherwise another build was faster.
                if (!Files.isDirectory(folder)) throw error;
            } finally {
                delete(temporary);
            }
            return folder;
        }
        throw new IOException("It cannot write to its cache: " + problems + ". Name another folder in ottla.cache or OTTLA_CACHE.");
    }

    private static void unzip(Path folder) throws IOException {
        try (var zip = new ZipInputStream(new BufferedInputStream(Cache.class.getResourceAsStream("ottla.zip")))) {
            for (ZipEntry entry; (entry = zip.getNextEntry()) != null; ) {
                Path file = folder.resolve(entry.getName());
                Files.createDirectories(file.getParent());
                Files.copy(zip, file);
            }
        }
    }

    private static void delete(Path folder) throws IOException {
        try (var paths = Files.walk(folder)) {
            for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) Files.delete(path);
        }
    }
}
