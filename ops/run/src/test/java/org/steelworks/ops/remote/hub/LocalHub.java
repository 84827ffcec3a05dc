package org.steelworks.ops.remote.hub;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import org.steelworks.ops.testkit.TinyModel;

/**
 * A mock Hugging Face Hub on loopback that serves the single repository {@link #REPO_ID}, as a model and as a data
 * set. It redirects downloads of weights and Parquet files to a mock CDN on a second port.
 */
public final class LocalHub implements AutoCloseable {
    public static final String REPO_ID = "acme/tiny";
    public static final String FIRST_COMMIT = "1".repeat(40);
    public static final String SECOND_COMMIT = "2".repeat(40);
    public static final String WEIGHTS = "model.safetensors";

    /** The entries in a page of the tree, and in a truncated listing. */
    private static final int PAGE_SIZE = 1000;

    private static final Pattern API = Pattern.compile("/api/(?:models|datasets)/acme/tiny/(revision|tree)/([^/]+)");
    private static final Pattern FILE = Pattern.compile("(?:/datasets)?/acme/tiny/resolve/([^/]+)/(.+)");

    /** Which responses carry file sizes and checksums. */
    public enum ChecksumSource {
        LISTING,
        HEADERS,
        TREE,
        NOWHERE
    }

    /** May intercept a request. Returns whether it sent a response. */
    public interface Fault {
        boolean intercept(HttpExchange exchange) throws IOException, InterruptedException;
    }

    /** A request that arrived; a missing header is null. */
    public record RecordedRequest(boolean cdn, String method, String path, String range, String authorization) {}

    public final List<RecordedRequest> seen = new CopyOnWriteArrayList<>();
    public volatile ChecksumSource style = ChecksumSource.LISTING;
    public volatile Fault fault = exchange -> false;

    private final Map<String, Map<String, byte[]>> commits = new ConcurrentHashMap<>();
    private final Map<String, String> refs = new ConcurrentHashMap<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HttpServer hub;
    private final HttpServer cdn;

    public LocalHub() throws IOException {
        this(null);
    }

    /** @param tls null for plain HTTP */
    LocalHub(SSLContext tls) throws IOException {
        hub = serve(tls, false);
        cdn = serve(tls, true);
    }

    private HttpServer serve(SSLContext tls, boolean isCdn) throws IOException {
        InetSocketAddress bindAddress = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        HttpServer server = tls == null ? HttpServer.create(bindAddress, 0) : HttpsServer.create(bindAddress, 0);
        if (server instanceof HttpsServer secure) {
            secure.setHttpsConfigurator(new HttpsConfigurator(tls));
        }
        server.createContext("/", exchange -> handle(exchange, isCdn));
        server.setExecutor(threads);
        server.start();
        return server;
    }

    /** Writes {@link TinyModel} to a folder and returns its file contents by name. */
    public static Map<String, byte[]> tinyModel(Path folder) throws IOException {
        Map<String, byte[]> files = new TreeMap<>();
        try (var written = Files.list(TinyModel.write(folder))) {
            for (Path file : written.toList()) {
                files.put(file.getFileName().toString(), Files.readAllBytes(file));
            }
        }
        return files;
    }

    /** Adds a commit and moves a branch to it. */
    public void push(String branch, String commit, Map<String, byte[]> files) {
        commits.put(commit, Map.copyOf(files));
        refs.put(branch, commit);
    }

    public String url() {
        return url(hub);
    }

    private static String url(HttpServer server) {
        return (server instanceof HttpsServer ? "https" : "http") + "://127.0.0.1:"
                + server.getAddress().getPort();
    }

    /** Settings for this hub with a cache in {@code home}. {@code extraVariables} holds alternating variable names and values. */
    public HubSettings settings(Path home, String... extraVariables) {
        Map<String, String> variables = new HashMap<>(Map.of("HF_HOME", home.toString(), "HF_ENDPOINT", url()));
        for (int i = 0; i < extraVariables.length; i += 2) {
            variables.put(extraVariables[i], extraVariables[i + 1]);
        }
        return new HubSettings(variables, Duration.ofMillis(1));
    }

    /** Returns the recorded file downloads, excluding requests that were redirected. */
    public List<RecordedRequest> downloads() {
        return seen.stream()
                .filter(request ->
                        request.method().equals("GET") && request.path().contains("/resolve/"))
                .filter(request -> request.cdn() || !isLfs(request.path()))
                .toList();
    }

    /** Returns whether the request downloads weights from the CDN. */
    public boolean asksForWeights(HttpExchange exchange) {
        return exchange.getLocalAddress().getPort() == cdn.getAddress().getPort()
                && exchange.getRequestMethod().equals("GET");
    }

    private void handle(HttpExchange exchange, boolean isCdn) throws IOException {
        String path = exchange.getRequestURI().getRawPath();
        var headers = exchange.getRequestHeaders();
        seen.add(new RecordedRequest(
                isCdn,
                exchange.getRequestMethod(),
                path,
                headers.getFirst("Range"),
                headers.getFirst("Authorization")));
        try (exchange) {
            if (fault.intercept(exchange)) {
                return;
            }
            Matcher api = API.matcher(path);
            Matcher file = FILE.matcher(path);
            if (api.matches()) {
                sendFileListing(
                        exchange, api.group(1).equals("tree"), api.group(2).replace("%2F", "/"));
            } else if (file.matches()) {
                String commit = refs.getOrDefault(file.group(1), file.group(1));
                String name = URI.create("/" + file.group(2)).getPath().substring(1);
                exchange.getResponseHeaders().add("X-Repo-Commit", commit);
                file(exchange, name, commits.get(commit).get(name), isCdn);
            } else {
                sendEmptyResponse(exchange, 401, "X-Error-Code", "RepoNotFound");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void sendFileListing(HttpExchange exchange, boolean tree, String revision) throws IOException {
        String commit = refs.getOrDefault(revision, revision);
        if (!commits.containsKey(commit)) {
            sendEmptyResponse(exchange, 404, "X-Error-Code", "RevisionNotFound");
            return;
        }
        ObjectNode info =
                JsonNodeFactory.instance.objectNode().put("id", REPO_ID).put("sha", commit);
        ArrayNode entries = info.putArray("siblings");
        String[] query = String.valueOf(exchange.getRequestURI().getQuery()).split("cursor=", 2);
        int start = query.length == 2 ? Integer.parseInt(query[1]) : 0;
        if (tree && start + PAGE_SIZE < commits.get(commit).size()) {
            exchange.getResponseHeaders()
                    .add(
                            "Link",
                            "<" + url() + exchange.getRequestURI().getRawPath() + "?recursive=true&cursor="
                                    + (start + PAGE_SIZE) + ">; rel=\"next\"");
        }
        commits.get(commit).keySet().stream()
                .sorted()
                .skip(start)
                .limit(PAGE_SIZE)
                .forEach(name -> {
                    byte[] bytes = commits.get(commit).get(name);
                    ObjectNode entry = entries.addObject().put("type", "file").put(tree ? "path" : "rfilename", name);
                    if (style == ChecksumSource.LISTING || (tree && style == ChecksumSource.TREE)) {
                        entry.put("size", bytes.length).put(tree ? "oid" : "blobId", checksum("small", bytes));
                        if (isLfs(name)) {
                            entry.putObject("lfs")
                                    .put("size", bytes.length)
                                    .put("pointerSize", 130)
                                    .put(tree ? "oid" : "sha256", checksum(name, bytes));
                        }
                    }
                });
        send(exchange, (tree ? entries : info).toString().getBytes(StandardCharsets.UTF_8), Integer.MAX_VALUE);
    }

    private void file(HttpExchange exchange, String name, byte[] bytes, boolean isCdn) throws IOException {
        var headers = exchange.getResponseHeaders();
        boolean sendsChecksums = style == ChecksumSource.LISTING || style == ChecksumSource.HEADERS;
        if (isLfs(name) && !isCdn) {
            if (sendsChecksums) {
                headers.add("X-Linked-Etag", '"' + checksum(name, bytes) + '"');
                headers.add("X-Linked-Size", String.valueOf(bytes.length));
            }
            sendEmptyResponse(
                    exchange,
                    302,
                    "Location",
                    url(cdn) + exchange.getRequestURI().getRawPath());
        } else if (exchange.getRequestMethod().equals("HEAD")) {
            if (sendsChecksums) {
                headers.add("ETag", "W/\"" + checksum(name, bytes) + '"');
            }
            sendEmptyResponse(exchange, 200, "Content-Length", String.valueOf(bytes.length));
        } else {
            send(exchange, bytes, Integer.MAX_VALUE);
        }
    }

    /** Sends the requested range of a file, but at most {@code limit} bytes of it. */
    public static boolean send(HttpExchange exchange, byte[] bytes, int limit) throws IOException {
        String range = exchange.getRequestHeaders().getFirst("Range");
        String[] bounds = (range == null ? "bytes=0-" : range).split("[=-]");
        int from = Integer.parseInt(bounds[1]);
        int end = bounds.length > 2 ? Integer.parseInt(bounds[2]) + 1 : bytes.length;
        if (range != null) {
            exchange.getResponseHeaders().add("Content-Range", "bytes " + from + "-" + (end - 1) + "/" + bytes.length);
        }
        exchange.sendResponseHeaders(range == null ? 200 : 206, end - from);
        exchange.getResponseBody().write(bytes, from, Math.min(limit, end - from));
        exchange.getResponseBody().flush();
        return true;
    }

    /** Answers with a status, one header and no body. */
    public static boolean sendEmptyResponse(HttpExchange exchange, int status, String header, String value)
            throws IOException {
        exchange.getResponseHeaders().add(header, value);
        exchange.sendResponseHeaders(status, -1);
        return true;
    }

    private static boolean isLfs(String name) {
        return name.endsWith(".safetensors") || name.endsWith(".parquet");
    }

    /** SHA-256 for large files, and Git's object id for other files. */
    static String checksum(String name, byte[] bytes) {
        try {
            boolean isLfsFile = isLfs(name);
            MessageDigest digest = MessageDigest.getInstance(isLfsFile ? "SHA-256" : "SHA-1");
            if (!isLfsFile) {
                digest.update(("blob " + bytes.length + "\0").getBytes(StandardCharsets.UTF_8));
            }
            return HexFormat.of().formatHex(digest.digest(bytes));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        hub.stop(0);
        cdn.stop(0);
        threads.shutdownNow();
    }
}
