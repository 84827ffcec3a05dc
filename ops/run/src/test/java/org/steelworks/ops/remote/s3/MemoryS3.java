package org.steelworks.ops.remote.s3;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32;

/**
 * An S3 server on loopback that keeps its objects in memory and checks no signature. A
 * bucket's name selects a behaviour:
 *
 * <ul>
 *   <li>{@code oss} and {@code oss-400} answer a conditional PUT with {@code NotImplemented}, as reported of Aliyun
 *     OSS.
 *   <li>{@code ceph} accepts {@code If-Match} on a PUT only without quotes, as reported of Ceph RGW.
 *   <li>{@code no-put}, {@code no-delete} and {@code no-head} deny that method.
 *   <li>{@code no-parts} has no multipart uploads.
 *   <li>{@code paged} lists three objects at a time.
 * </ul>
 */
public final class MemoryS3 implements AutoCloseable {
    private final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
    private final Map<String, Map<Integer, byte[]>> partsByUpload = new HashMap<>();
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
        } else if (method.equals("POST") && bucket.equals("no-parts")) {
            fail(exchange, 501, "NotImplemented");
        } else if (method.equals("POST") || parameter(exchange, "uploadId") != null) {
            multipart(exchange, path, body);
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

    private void multipart(HttpExchange exchange, String path, byte[] body) throws IOException {
        String upload = parameter(exchange, "uploadId");
        if (upload == null) {
            String id = "upload-" + partsByUpload.size();
            partsByUpload.put(id, new HashMap<>());
            reply(
                    exchange,
                    "<InitiateMultipartUploadResult><UploadId>" + id + "</UploadId></InitiateMultipartUploadResult>");
        } else if (exchange.getRequestMethod().equals("PUT")) {
            partsByUpload.get(upload).put(Integer.valueOf(parameter(exchange, "partNumber")), body);
            exchange.getResponseHeaders().set("ETag", etag(body));
            reply(exchange, 200, new byte[0]);
        } else if (exchange.getRequestMethod().equals("POST")) {
            ByteArrayOutputStream whole = new ByteArrayOutputStream();
            Pattern.compile("<PartNumber>(\\d+)<")
                    .matcher(new String(body, StandardCharsets.UTF_8))
                    .results()
                    .forEach(part -> whole.writeBytes(partsByUpload.get(upload).get(Integer.valueOf(part.group(1)))));
            objects.put(path, whole.toByteArray());
            reply(
                    exchange,
                    "<CompleteMultipartUploadResult><ETag>" + etag(objects.get(path))
                            + "</ETag></CompleteMultipartUploadResult>");
        } else {
            reply(exchange, 204, new byte[0]);
        }
    }

    private void list(HttpExchange exchange, String bucket) throws IOException {
        String prefix = bucket + "/" + Objects.toString(parameter(exchange, "prefix"), "");
        List<Map.Entry<String, byte[]>> all =
                List.copyOf(objects.subMap(prefix, prefix + Character.MAX_VALUE).entrySet());
        int start = Integer.parseInt(Objects.toString(parameter(exchange, "continuation-token"), "0"));
        int end = bucket.equals("paged") ? Math.min(start + 3, all.size()) : all.size();
        StringBuilder xml = new StringBuilder("<ListBucketResult><EncodingType>url</EncodingType>");
        for (Map.Entry<String, byte[]> object : all.subList(start, end)) {
            xml.append("<Contents><Key>%s</Key><Size>%s</Size><ETag>%s</ETag></Contents>"
                    .formatted(
                            URLEncoder.encode(object.getKey().substring(bucket.length() + 1), StandardCharsets.UTF_8),
                            object.getValue().length,
                            etag(object.getValue())));
        }
        if (end < all.size()) {
            xml.append("<IsTruncated>true</IsTruncated><NextContinuationToken>" + end + "</NextContinuationToken>");
        }
        reply(exchange, xml + "</ListBucketResult>");
    }

    /** Returns the value of a query parameter, or null. */
    private static String parameter(HttpExchange exchange, String name) {
        Matcher value = Pattern.compile("(?:^|&)" + name + "=([^&]*)")
                .matcher(Objects.toString(exchange.getRequestURI().getQuery(), ""));
        return value.find() ? value.group(1) : null;
    }

    private static void reply(HttpExchange exchange, String xml) throws IOException {
        reply(exchange, 200, xml.getBytes(StandardCharsets.UTF_8));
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
