package dev.ottla;

import static dev.ottla.ProcessTest.assertSays;
import static org.junit.jupiter.api.Assertions.*;

import com.sun.net.httpserver.*;
import java.io.*;
import java.net.InetSocketAddress;
import java.nio.file.*;
import java.security.KeyStore;
import java.util.*;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.*;
import org.junit.jupiter.api.*;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.*;

/** A local registry with HTTP and HTTPS, behind a local proxy. Each password and token contains the word "secret". */
class DownloadTest {
    static final String STORE_PASSWORD = "changeit";
    /** The path and the credentials of each request that has reached the registry. */
    static final List<String> requests = new CopyOnWriteArrayList<>();

    static HttpServer plain;
    static HttpsServer secure;
    static volatile String redirect;

    @TempDir
    Path directory;

    final Map<String, String> settings = new HashMap<>();
    final CapturedLog log = new CapturedLog();
    LocalProxy proxy;

    @BeforeAll
    static void startRegistry(@TempDir Path keys) throws Exception {
        File store = keys.resolve("registry.p12").toFile();
        String keytool =
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
        assertEquals(
                0,
                new ProcessBuilder(
                                keytool,
                                "-genkeypair",
                                "-keyalg",
                                "EC",
                                "-dname",
                                "CN=npm.invalid",
                                "-keystore",
                                store.getPath(),
                                "-storepass",
                                STORE_PASSWORD)
                        .start()
                        .waitFor());
        System.setProperty("javax.net.ssl.trustStore", store.getPath());
        System.setProperty("javax.net.ssl.trustStorePassword", STORE_PASSWORD);
        var managers = KeyManagerFactory.getInstance("PKIX");
        managers.init(KeyStore.getInstance(store, STORE_PASSWORD.toCharArray()), STORE_PASSWORD.toCharArray());
        var tls = SSLContext.getInstance("TLS");
        tls.init(managers.getKeyManagers(), null, null);

        plain = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        secure = HttpsServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        secure.setHttpsConfigurator(new HttpsConfigurator(tls));
        for (var server : List.of(plain, secure)) {
            server.createContext("/", DownloadTest::respond);
            server.start();
        }
    }

    static void respond(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath();
        var headers = exchange.getRequestHeaders();
        requests.add(path + " "
                + headers.getOrDefault("Proxy-authorization", headers.getOrDefault("Authorization", List.of())));
        exchange.getResponseHeaders().add("Connection", "close");
        exchange.getResponseHeaders().add("Location", String.valueOf(redirect));
        exchange.getResponseHeaders().add("WWW-Authenticate", "Basic realm=\"npm\"");
        exchange.sendResponseHeaders(path.startsWith("/moved") ? 302 : path.startsWith("/locked") ? 401 : 200, 0);
        exchange.getResponseBody().write("archive".getBytes());
        exchange.close();
    }

    @AfterAll
    static void stopRegistry() {
        plain.stop(0);
        secure.stop(0);
        System.clearProperty("javax.net.ssl.trustStore");
        System.clearProperty("javax.net.ssl.trustStorePassword");
    }

    @BeforeEach
    void startProxy() throws IOException {
        requests.clear();
        proxy = new LocalProxy();
        settings.put("user.home", directory.toString());
        settings.put(
                "user.dir",
                Files.createDirectories(directory.resolve("project/module")).toString());
    }

    @AfterEach
    void theLogHasNoCredentials() throws IOException {
        proxy.close();
        log.close();
        assertFalse(log.lines.toString().contains("secret"), log.lines.toString());
    }

    private String withAddresses(String text) {
        return text.replace("PLAIN", "127.0.0.1:" + plain.getAddress().getPort())
                .replace("SECURE", "npm.invalid:" + secure.getAddress().getPort())
                .replace("PROXY", "127.0.0.1:" + proxy.port());
    }

    private void set(String name, String value) {
        settings.put(name, withAddresses(value));
    }

    private void npmrc(String place, String... lines) throws IOException {
        Files.writeString(directory.resolve(place).resolve(".npmrc"), withAddresses(String.join("\r\n", lines)));
    }

    /** Returns the last request. */
    private String download() throws IOException {
        Path file = directory.resolve("node.tgz");
        new Download(settings::get).save("node.tgz", file);
        assertEquals("archive", Files.readString(file));
        Files.delete(file);
        return requests.get(requests.size() - 1);
    }

    private void assertFails(String text) {
        var trace = new StringWriter();
        assertThrows(IOException.class, this::download).printStackTrace(new PrintWriter(trace));
        assertTrue(trace.toString().contains(text), trace.toString());
        assertFalse(trace.toString().contains("secret"), trace.toString());
    }

    private String proxyFor(String url) throws IOException {
        var chosen = new Proxies(settings::get, new NpmConfig(settings::get)).choose(Endpoint.parse(url, "url"));
        return chosen == null ? null : chosen.url().getHost();
    }

    @ParameterizedTest
    @CsvSource({
        "https_proxy,http://PROXY/,https://SECURE",
        "http_proxy,PROXY,https://SECURE",
        "http_proxy,PROXY,http://PLAIN"
    })
    void theDownloadGoesThroughTheProxy(String variable, String value, String registry) throws IOException {
        set(variable, value);
        set("ottla.mirror", registry);
        assertEquals("/node.tgz []", download());
        assertEquals(1, proxy.requests.size());
    }

    @Test
    void findsNpmsGlobalFileBesideNodeJsOrBelowThePrefix() throws IOException {
        for (String name : List.of("installation", "prefix")) {
            Path file =
                    Files.createDirectories(directory.resolve(name + "/etc")).resolve("npmrc");
            Files.writeString(file, withAddresses("registry=http://PLAIN/" + name));
        }
        Path bin = Files.createDirectories(directory.resolve("installation/bin"));
        Files.createFile(bin.resolve("node"));
        settings.put("PATH", bin.toString());
        assertEquals("/installation/node.tgz []", download());
        npmrc("", "prefix=~/prefix");
        assertEquals("/prefix/node.tgz []", download());
    }

    @ParameterizedTest
    @CsvSource({
        "npm/bin/npm-cli.js,npm,globalconfig=~/system/etc/npmrc",
        "nodejs/npm,nodejs/node_modules/npm,prefix=${APPDATA}"
    })
    void findsNpmsGlobalFileWhereTheInstallerHasMovedIt(String script, String npm, String entry) throws IOException {
        Path global = Files.createDirectories(directory.resolve("system/etc")).resolve("npmrc");
        Files.writeString(global, withAddresses("registry=http://PLAIN/global"));
        Path builtin = Files.createDirectories(directory.resolve(npm)).resolve("npmrc");
        Files.writeString(builtin, withAddresses(entry + "\nregistry=http://PLAIN/builtin"));
        Files.createDirectories(directory.resolve(script).getParent());
        Path bin = Files.createDirectories(directory.resolve("bin"));
        Files.createSymbolicLink(bin.resolve("npm"), Files.createFile(directory.resolve(script)));
        settings.put("PATH", bin.toString());
        settings.put("APPDATA", directory.resolve("system").toString());
        assertEquals("/global/node.tgz []", download());
    }

    @Test
    void aVariableInNoproxyNeedNotBeSet() throws IOException {
        npmrc("", "proxy=http://gateway:1", "noproxy=${UNSET}");
        assertEquals("gateway", proxyFor("https://npm.invalid"));
    }

    @Test
    void theProxyAndTheRegistryEachGetOnlyTheirOwnCredentials() throws IOException {
        proxy.login = "me:secret/@+:%";
        set("https_proxy", "http://me:secret%2F@+:%@PROXY");
        npmrc("", "registry=https://SECURE", "//SECURE/:_authToken=secret");
        assertEquals("/node.tgz [Bearer secret]", download());
        assertFalse(proxy.requests.toString().contains("Bearer"));
        assertNull(System.getProperty("jdk.http.auth.tunneling.disabledSchemes"));
    }

    @Test
    void aRegistryThatAsksForAPasswordDoesNotGetThatOfTheProxy() {
        set("http_proxy", "me:secret@PROXY");
        set("ottla.mirror", "http://PLAIN/locked/secret");
        assertFails("HTTP 401. Check the credentials");
        assertEquals(List.of("/locked/secret/node.tgz []"), requests);
    }

    @Test
    void aWrongPasswordForTheProxyIsTriedOnce() {
        proxy.login = "me:other";
        set("https_proxy", "me:secret@PROXY");
        set("ottla.mirror", "https://SECURE");
        assertFails("Check the login of the proxy");
        assertEquals(
                1,
                proxy.requests.stream().filter(head -> head.contains("Basic")).count());
    }

    @ParameterizedTest
    @ValueSource(strings = {"NTLM", "Negotiate", "Digest realm=\"test\", nonce=\"1\""})
    void theLoginIsSentWithBasicIfTheProxyAlsoOffersAnotherScheme(String other) throws IOException {
        proxy.login = "me:secret";
        proxy.schemes = List.of(other, proxy.schemes.get(0));
        set("https_proxy", "me:secret@PROXY");
        set("ottla.mirror", "https://SECURE");
        assertEquals("/node.tgz []", download());
    }

    @Test
    void theCaseOfTheRegistrysHostDoesNotMatterForItsCredentials() throws IOException {
        set("https_proxy", "PROXY");
        npmrc("", "registry=https://NPM.invalid:" + secure.getAddress().getPort(), "//SECURE/:_authToken=secret");
        assertEquals("/node.tgz [Bearer secret]", download());
    }

    @Test
    void entriesInASectionOfNpmrcAreIgnored() throws IOException {
        npmrc("", "registry=http://PLAIN/top", "[other]", "registry=http://PLAIN/section");
        assertEquals("/top/node.tgz []", download());
    }

    @ParameterizedTest
    @ValueSource(strings = {"npm_config_https_proxy", "npm_config_https-proxy"})
    void aVariableOfNpmCanHaveAnUnderscoreOrAHyphen(String name) throws IOException {
        set(name, "http://gateway:1");
        assertEquals("gateway", proxyFor("https://npm.invalid"));
    }

    @Test
    void theJvmPropertiesCanHaveALogin() throws IOException {
        proxy.login = "me:secret";
        settings.putAll(Map.of(
                "http.proxyHost",
                "127.0.0.1",
                "http.proxyPort",
                "" + proxy.port(),
                "http.proxyUser",
                "me",
                "http.proxyPassword",
                "secret"));
        set("ottla.mirror", "http://npm.invalid:" + plain.getAddress().getPort());
        assertEquals("/node.tgz []", download());
    }

    @Test
    void aCertificateForAnotherHostIsRejected() {
        set("https_proxy", "PROXY");
        set(
                "ottla.mirror",
                "https://me:secret@other.invalid:" + secure.getAddress().getPort());
        assertFails("other.invalid");
        assertEquals(List.of(), requests);
    }

    @ParameterizedTest
    @ValueSource(strings = {"socks5://me:secret@a", "https://me:secret@a", " HTTPS://a", "\u2003https://a"})
    void aProxyWithAnotherProtocolIsRejectedWithoutItsPassword(String value) {
        set("https_proxy", value);
        assertFails("HTTPS_PROXY must begin with http://");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ftp://me:secret@a", "me:secret/1@a", "secret:1/2@a", "http://me:secret"})
    void anUnusableProxyIsRejectedWithoutItsPassword(String value) {
        set("https_proxy", value);
        assertFails("HTTPS_PROXY must be a URL like");
    }

    @Test
    void theProxyOfTheJvmOverridesThatOfNpmWhichOverridesTheEnvironment() throws IOException {
        assertNull(proxyFor("https://a.b"));
        settings.putAll(Map.of("http_proxy", "plain", "https_proxy", "secure"));
        assertEquals(List.of("plain", "secure"), List.of(proxyFor("http://a.b"), proxyFor("https://a.b")));
        npmrc("", "https-proxy=http://npm", "noproxy[]=c", "noproxy[]=d");
        assertEquals("npm", proxyFor("https://a.b"));
        assertNull(proxyFor("https://a.c"));
        set("https.proxyHost", "jvm");
        assertEquals("jvm", proxyFor("https://a.b"));
        set("http.nonProxyHosts", "x|*.b");
        assertNull(proxyFor("https://a.b"));
    }

    @ParameterizedTest
    @CsvSource({
        "*,a.corp,true",
        "corp,a.corp,true",
        ".corp,a.corp,true",
        "*.corp,a.corp,true",
        ".a.corp,a.corp,true",
        "'x, A.Corp y',a.corp,true",
        "orp,a.corp,false",
        "a,a.corp,false",
        "',',a.corp,false",
        "a.corp:443,a.corp,true",
        "a.corp:80,a.corp,false",
        "a.corp,a.corp:8443,true",
        "10.1.2.3,10.1.2.3,true",
        "10.0.0.0/8,10.255.2.3,true",
        "10.0.0.0/8,11.0.0.0,false",
        "10.0.0.0/8,a.corp,false",
        "::1,[::1],true",
        "[::1]:443,[::1],true"
    })
    void noProxyExemptsExactlyTheHostsThatItNames(String list, String host, boolean isDirect) throws IOException {
        settings.putAll(Map.of("https_proxy", "proxy", "no_proxy", list));
        assertEquals(isDirect, proxyFor("https://" + host) == null);
    }

    @Test
    void eachSourceOfTheRegistryOverridesThoseBeforeIt() throws IOException {
        npmrc("", "\uFEFFregistry = http://PLAIN/user/ ; a comment", "# registry=x", "@scope:registry=x");
        assertEquals("/user/node.tgz []", download());
        Path other = Files.writeString(directory.resolve("other"), withAddresses("registry=http://PLAIN/feed@local"));
        settings.put("npm_config_userconfig", other.toString());
        assertEquals("/feed@local/node.tgz []", download());
        npmrc("project", "registry=\"http://${HOST}/project${OPTIONAL?}\"");
        assertSays(IOException.class, this::download, "Set the variable HOST");
        set("HOST", "PLAIN");
        assertEquals("/project/node.tgz []", download());
        set("npm_config_registry", "http://PLAIN/variable");
        assertEquals("/variable/node.tgz []", download());
        set("ottla.mirror", "http://PLAIN/mirror");
        assertEquals("/mirror/node.tgz []", download());
    }

    @ParameterizedTest
    @CsvSource({
        "//${HOST}/npm/:_authToken=${TOKEN},[Bearer secret$1]",
        "//PLAIN/:_auth=YTpiYw==,[Basic YTpiYw==]",
        "//PLAIN/:username=a //PLAIN/:_password=YmM=,[Basic YTpiYw==]",
        "//PLAIN/npm:_authToken=a //PLAIN/:_authToken=b,[Bearer a]",
        "//PLAIN/np:_authToken=a,[]",
        "//127.0.0.1/:_authToken=a,[]",
        "//registry.npmjs.org/:_authToken=a,[]",
        "_authToken=a,[]",
        "//PLAIN/:_authToken=${UNSET},[]"
    })
    void credentialsGoOnlyToTheRegistryThatTheyAreFor(String lines, String sent) throws IOException {
        set("HOST", "PLAIN");
        set("TOKEN", "secret$1\n");
        npmrc("project/module", "registry=http://PLAIN/npm");
        npmrc("", lines.split(" "));
        assertEquals("/npm/node.tgz " + sent, download());
    }

    @Test
    void aRedirectToAnotherHostGetsNoCredentialsAndItsOwnProxy() throws IOException {
        npmrc(
                "",
                "registry=http://PLAIN/moved",
                "//PLAIN/:_authToken=secret",
                "proxy=http://PROXY",
                "noproxy=127.0.0.1");
        redirect = "/here";
        assertEquals("/here [Bearer secret]", download());
        redirect = withAddresses("https://SECURE/there?signature=secret");
        assertEquals("/there []", download());
        assertEquals(1, proxy.requests.size());
        redirect = "file:///secret";
        assertFails("The redirect from");
        redirect = "/moved";
        assertFails("redirected more than");
    }
}
