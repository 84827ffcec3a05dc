package org.steelworks.ops.remote.s3;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.zip.CRC32;

/**
 * An S3 server on loopback that keeps its objects in memory and checks no signature. It has no multipart uploads. A
 * bucket's name selects a behaviour:
 *
 * <ul>
 *   <li>{@code oss} and {@code oss-400} answer a conditional PUT with {@code NotImplemented}, as reported of Aliyun
 *     OSS.
 *   <li>{@code ceph} accepts {@code If-Match} on a PUT only without quotes, as reported of Ceph RGW.
 *   <li>{@code no-put}, {@code no-delete} and {@code no-head} deny that method.
 * </ul>
 */
public final class MemoryS3 implements AutoCloseable {
    private final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
    private final HttpServer server;

    public MemoryS3() {
        try {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 64);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.createContext("/", exchange -> {
            try (exchange) {
                serve(exchange);
            }
        });
        server.start();
    }

    /** The live objects, by {@code BUCKET/KEY}. */
    public NavigableMap<String, byte[]> objects() {
        return objects;
    }

    public Map<String, String> environment() {
        return S3Server.environment(server.getAddress().getPort());
    }

    public S3Settings settings() {
        return S3Server.settings(environment());
    }

    /** A new proxy in front of the server. The caller closes it. */
    public FaultyProxy proxy() throws IOException {
        return new FaultyProxy(server.getAddress().getPort());
    }

    private void serve(HttpExchange exchange) throws IOException {
        byte[] body = exchange.getRequestBody().readAllBytes();
        String path = exchange.getRequestURI().getPath().substring(1);
        String bucket = path.split("/", 2)[0];
        String method = exchange.getRequestMethod();
        if (bucket.equalsIgnoreCase("no-" + method)) {
            fail(exchange, 403, "AccessDenied");
        } else if (method.equals("POST")) {
            fail(exchange, 501, "NotImplemented");
        } else if (method.equals("PUT")) {
            put(exchange, bucket, path, body);
        } else if (method.equals("DELETE")) {
            objects.remove(path);
            reply(exchange, 204, new byte[0]);
        } else if (path.equals(bucket)) {
            list(exchange, bucket);
        } else if (objects.containsKey(path)) {
            get(exchange, objects.get(path));
        } else {
            fail(exchange, 404, "NoSuchKey");
        }
    }

    private void put(HttpExchange exchange, String bucket, String path, byte[] body) throws IOException {
        String match = exchange.getRequestHeaders().getFirst("If-Match");
        boolean ifAbsent = exchange.getRequestHeaders().containsKey("If-None-Match");
        String current = objects.containsKey(path) ? etag(objects.get(path)) : "";
        if (bucket.startsWith("oss") && (ifAbsent || match != null)) {
            fail(exchange, bucket.equals("oss") ? 501 : 400, "NotImplemented");
        } else if ((ifAbsent && !current.isEmpty())
                || (match != null && !match.equals(bucket.equals("ceph") ? current.replace("\"", "") : current))) {
            fail(exchange, 412, "PreconditionFailed");
        } else {
            objects.put(path, body);
            exchange.getResponseHeaders().set("ETag", etag(body));
            reply(exchange, 200, new byte[0]);
        }
    }

    private void list(HttpExchange exchange, String bucket) throws IOException {
        String prefix = bucket + "/" + exchange.getRequestURI().getQuery().replaceFirst(".*prefix=?([^&]*).*", "$1");
        StringBuilder xml = new StringBuilder("<ListBucketResult><EncodingType>url</EncodingType>");
        objects.subMap(prefix, prefix + Character.MAX_VALUE)
                .forEach((path, bytes) -> xml.append("<Contents><Key>%s</Key><Size>%s</Size><ETag>%s</ETag></Contents>"
                        .formatted(
                                URLEncoder.encode(path.substring(bucket.length() + 1), StandardCharsets.UTF_8),
                                bytes.length,
                                etag(bytes))));
        reply(exchange, 200, (xml + "</ListBucketResult>").getBytes(StandardCharsets.UTF_8));
    }

    private static void get(HttpExchange exchange, byte[] bytes) throws IOException {
        exchange.getResponseHeaders().set("ETag", etag(bytes));
        String range = exchange.getRequestHeaders().getFirst("Range");
        if (range == null) {
            reply(exchange, 200, bytes);
        } else {
            String[] parts = range.split("[=-]", 3);
            exchange.getResponseHeaders().set("Content-Range", range.replace('=', ' ') + "/" + bytes.length);
            reply(exchange, 206, Arrays.copyOfRange(bytes, Integer.parseInt(parts[1]), Integer.parseInt(parts[2]) + 1));
        }
    }

    private static String etag(byte[] bytes) {
        CRC32 checksum = new CRC32();
        checksum.update(bytes);
        return "\"" + checksum.getValue() + "-1\"";
    }

    private static void fail(HttpExchange exchange, int status, String code) throws IOException {
        reply(exchange, status, ("<Error><Code>" + code + "</Code></Error>").getBytes(StandardCharsets.UTF_8));
    }

    private static void reply(HttpExchange exchange, int status, byte[] body) throws IOException {
        // On a reused connection, Nagle's algorithm would delay each body by 40 ms.
        exchange.getResponseHeaders().set("Connection", "close");
        if (exchange.getRequestMethod().equals("HEAD") || body.length == 0) {
            exchange.getResponseHeaders().set("Content-Length", String.valueOf(body.length));
            exchange.sendResponseHeaders(status, -1);
        } else {
            exchange.sendResponseHeaders(status, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
