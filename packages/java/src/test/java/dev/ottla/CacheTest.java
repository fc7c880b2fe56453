package dev.ottla;

import static dev.ottla.ProcessTest.assertSays;
import static org.junit.jupiter.api.Assertions.*;

import java.io.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.*;
import org.junit.jupiter.api.condition.*;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisabledOnOs(OS.WINDOWS)
class CacheTest {
    @TempDir
    Path directory;

    final Map<String, String> settings = new HashMap<>();
    final AtomicInteger fills = new AtomicInteger();

    @BeforeEach
    void chooseCache() throws IOException {
        directory = directory.toRealPath();
        settings.put("ottla.cache", directory + "/parent/cache");
    }

    private void fill(Path fresh) throws IOException {
        fills.incrementAndGet();
        Files.writeString(fresh.resolve("node"), "program").toFile().setExecutable(true);
        Files.writeString(Files.createDirectory(fresh.resolve("dist")).resolve("main.js"), "code");
    }

    private Path entry() throws IOException {
        return new Cache(settings::get).directory("entry", this::fill);
    }

    private static String shell(Path directory, String script) throws Exception {
        var process = new ProcessBuilder("sh", "-ec", script)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes());
        assertEquals(0, process.waitFor(), output);
        return output;
    }

    private static void assertIntact(Path entry) throws Exception {
        assertEquals("programcode", shell(entry, "test -f node; test -x node; find . -type l; cat node dist/*"));
    }

    @Test
    void anIntactCacheIsFilledOnlyOnceAlthoughBrokersAddTheirCodeCaches() throws Exception {
        shell(entry(), "echo compiled > dist/main.js-v24.cache; touch node");
        entry();
        assertEquals(1, fills.get());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "for f in $(find . -type f); do : > $f; done",
                "printf prog > node",
                "chmod -x node",
                "rm dist/main.js",
                "printf edoc > dist/main.js",
                "printf '\\0\\0\\0\\0' > dist/main.js",
                "rm -r ./*",
                "mv dist/main.js dist/other.js",
                "echo {} > dist/package.json",
                "rm node; mkdir -p node/inner",
                "rm -r dist; touch dist",
                ": > node; chmod 0 node dist",
                "mv dist ../moved; ln -s ../moved dist",
                "cd ..; mv entry moved; ln -s moved entry",
                "rm node; mkfifo -m 755 node"
            })
    void aDamagedCacheIsReplaced(String damage) throws Exception {
        shell(entry(), damage);
        assertIntact(entry());
        entry();
        assertEquals(2, fills.get());
    }

    @Test
    void aRepairNeverFollowsALink() throws Exception {
        shell(entry(), "rm -r dist; mkdir ../mine; echo kept > ../mine/file; ln -s ../mine dist; ln -s ../mine extra");
        assertEquals("file\nkept\n", shell(entry(), "ls ../mine; cat ../mine/file"));
    }

    @Test
    void parallelRepairsAllSucceedAndLeaveTheIntactFilesOfRunningBrokersAlone() throws Exception {
        Path entry = entry();
        String before = shell(entry, ": > node; ls -id . dist dist/main.js");
        var together = new CyclicBarrier(4);
        var threads = Executors.newCachedThreadPool();
        var results = threads.invokeAll(Collections.<Callable<Path>>nCopies(
                4,
                () -> new Cache(settings::get).directory("entry", fresh -> {
                    fill(fresh);
                    assertDoesNotThrow(() -> together.await(60, TimeUnit.SECONDS));
                })));
        threads.shutdown();
        for (var result : results) assertIntact(result.get());
        assertEquals(before, shell(entry, "ls -id . dist dist/main.js"));
        assertEquals("entry\n", shell(entry, "ls .."));
    }

    @Test
    void theFilesOfTheJarComeBackAfterAPowerLoss() throws Exception {
        Path files = new Cache(settings::get).ottla();
        String before = shell(
                files,
                "cat package.json dist/*.js | cksum; find . -type f -exec sh -c 'for f; do : > $f; done' - {} +");
        assertEquals(before, shell(new Cache(settings::get).ottla(), "cat package.json dist/*.js | cksum"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "parent",
                "parent/cache",
                "parent/cache/entry",
                "parent/cache/entry/dist",
                "parent/cache/entry/node"
            })
    void aCacheThatOthersCanWriteIsRefused(String path) throws Exception {
        entry();
        shell(directory, "chmod o+w " + path);
        assertSays(IOException.class, this::entry, "can write to " + directory.resolve(path), "OTTLA_CACHE");
    }

    @ParameterizedTest
    @ValueSource(strings = {"link", "parent", "parent/cache", "parent/cache/entry", "parent/cache/entry/dist/main.js"})
    void aCacheThatAnotherUserOwnsIsRefused(String path) throws Exception {
        entry();
        Files.createSymbolicLink(directory.resolve("link"), directory.resolve("parent/cache"));
        settings.put("ottla.cache", directory + "/link");
        var cache = new Cache(settings::get);
        // Only root can give a file away. Other users pretend to be somebody else.
        if (cache.trust.userId == 0) shell(directory, "chown -h 4711 " + path);
        else cache.trust.userId++;
        assertSays(
                IOException.class,
                () -> cache.directory("entry", this::fill),
                "belongs to another user",
                "OTTLA_CACHE");
        assertEquals(1, fills.get());
    }

    @Test
    void aSharedTemporaryDirectoryMayContainTheCacheButMayNotBeAnEntry() throws Exception {
        shell(entry(), "chmod 1777 .. ../..");
        shell(entry(), "chmod 1777 .");
        assertSays(IOException.class, this::entry, "can write to");
    }

    @Test
    void aGenerousUmaskDoesNotOpenTheCacheToOthers() throws Exception {
        new Cache(settings::get).directory("entry", fresh -> {
            fill(fresh);
            assertDoesNotThrow(() -> shell(fresh, "chmod -R a+w ./*"));
        });
        assertIntact(entry());
    }

    @Test
    void anUnsafeDefaultIsSkipped() throws Exception {
        settings.remove("ottla.cache");
        settings.putAll(Map.of(
                "user.home",
                directory + "/home",
                "user.dir",
                directory + "/project",
                "java.io.tmpdir",
                directory + "/tmp"));
        assertEquals(directory.resolve("home/.cache/ottla/entry"), entry());
        shell(directory, "chmod 777 home");
        assertEquals(directory.resolve("project/build/ottla-cache/entry"), entry());
        shell(directory, "chmod 777 project");
        assertTrue(entry().startsWith(directory.resolve("tmp")));
    }
}
