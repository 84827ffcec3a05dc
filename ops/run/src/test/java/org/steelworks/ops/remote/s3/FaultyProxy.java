package org.steelworks.ops.remote.s3;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Daemons;

/** An HTTP proxy on loopback that injects faults. It keeps the signed headers, and serves one request per connection. */
public final class FaultyProxy implements AutoCloseable {
    /** A fault to inject into a request. */
    public enum Fault {
        /** Responds with HTTP 503. */
        SLOW_DOWN,
        /**
         * Closes the connection halfway through the request body, or halfway through the response if the request has no
         * body.
         */
        BREAK,
        /** Forwards the request to the server, but closes the connection without sending the response. */
        LOSE_ANSWER,
        /** Never reads the request body and never responds. */
        STALL
    }

    /**
     * A recorded request.
     *
     * @param path the path, including the query string
     * @param headers the headers, keyed by lower-case name
     */
    public record Request(String method, String path, Map<String, String> headers) {
        public boolean isDownload() {
            return headers.containsKey("range");
        }
    }

    private record Rule(Predicate<Request> matches, AtomicInteger remainingCount, Fault fault, Runnable action) {}

    private final int serverPort;
    private final ServerSocket listener = new ServerSocket(0, 64, InetAddress.getLoopbackAddress());
    private final List<Rule> rules = new CopyOnWriteArrayList<>();
    private final List<Request> requests = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private volatile boolean unreachable;

    FaultyProxy(int serverPort) throws IOException {
        this.serverPort = serverPort;
        Daemons.start("faulty-proxy", () -> {
            try {
                while (true) {
                    Socket client = listener.accept();
                    Daemons.start("faulty-proxy-connection", () -> serve(client));
                }
            } catch (IOException e) {
                closed.complete(null);
            }
        });
    }

    public Map<String, String> environment() {
        return S3Server.environment(listener.getLocalPort());
    }

    public S3Settings settings() {
        return S3Server.settings(environment());
    }

    /** While set, every connection is closed without a response. */
    public void unreachable(boolean value) {
        unreachable = value;
    }

    /** Applies a fault to the next matching requests. */
    public void injectFault(Predicate<Request> matches, int times, Fault fault) {
        rules.add(new Rule(matches, new AtomicInteger(times), fault, () -> {}));
    }

    /** Runs an action once, before the next matching request is forwarded. */
    public void runBefore(Predicate<Request> matches, Runnable action) {
        rules.add(new Rule(matches, new AtomicInteger(1), null, action));
    }

    /** Forgets all faults and requests. */
    public void reset() {
        rules.clear();
        requests.clear();
    }

    /** All requests so far, in order of arrival. */
    public List<Request> requests() {
        return List.copyOf(requests);
    }

    private void serve(Socket client) {
        try (client) {
            InputStream in = new BufferedInputStream(client.getInputStream());
            OutputStream out = client.getOutputStream();
            List<String> headerLines = headerLines(in);
            Request request = parse(headerLines);
            requests.add(request);
            if (unreachable) {
                return;
            }
            Fault fault = fault(request);
            if (headerLines.removeIf(line -> line.startsWith("Expect:"))) {
                write(out, "HTTP/1.1 100 Continue\r\n\r\n");
            }
            if (fault == Fault.STALL) {
                closed.join();
                return;
            }
            byte[] body = in.readNBytes(Integer.parseInt(request.headers().getOrDefault("content-length", "0")));
            if (fault == Fault.SLOW_DOWN) {
                write(out, "HTTP/1.1 503 Slow Down\r\nConnection: close\r\n\r\n<Error><Code>SlowDown</Code></Error>");
            } else {
                forward(headerLines, body, fault, out);
            }
        } catch (IOException e) {
            LoggerFactory.getLogger(FaultyProxy.class).debug("A peer closed its connection", e);
        }
    }

    private Fault fault(Request request) {
        for (Rule rule : rules) {
            if (rule.matches().test(request) && rule.remainingCount().getAndDecrement() > 0) {
                rule.action().run();
                if (rule.fault() != null) {
                    return rule.fault();
                }
            }
        }
        return null;
    }

    private void forward(List<String> headerLines, byte[] body, Fault fault, OutputStream client) throws IOException {
        try (Socket server = new Socket(InetAddress.getLoopbackAddress(), serverPort)) {
            headerLines.removeIf(line -> line.startsWith("Connection:"));
            write(server.getOutputStream(), String.join("\r\n", headerLines) + "\r\nConnection: close\r\n\r\n");
            if (fault == Fault.BREAK && body.length > 0) {
                server.getOutputStream().write(body, 0, body.length / 2);
                return;
            }
            ByteArrayOutputStream received = new ByteArrayOutputStream();
            try {
                server.getOutputStream().write(body);
                readResponse(
                        new BufferedInputStream(server.getInputStream()),
                        headerLines.get(0).startsWith("HEAD "),
                        received);
            } catch (SocketException reset) {
                // A server that refuses a request without reading its body resets the connection after its response.
                LoggerFactory.getLogger(FaultyProxy.class).debug("The server reset its connection", reset);
            }
            byte[] response = received.toByteArray();
            if (fault != Fault.LOSE_ANSWER) {
                client.write(response, 0, fault == Fault.BREAK ? response.length / 2 : response.length);
            }
        }
    }

    /** Follows the response's framing, because a busy SeaweedFS may close a connection only after two idle minutes. */
    private static void readResponse(InputStream in, boolean headersOnly, OutputStream out) throws IOException {
        List<String> lines = headerLines(in);
        write(out, String.join("\r\n", lines) + "\r\n\r\n");
        if (headersOnly) {
            return;
        }
        Map<String, String> headers = parse(lines).headers();
        if (!headers.containsKey("transfer-encoding")) {
            out.write(in.readNBytes(Integer.parseInt(headers.getOrDefault("content-length", "0"))));
            return;
        }
        int chunkBytes;
        do {
            String sizeLine = readThrough(in, "\r\n");
            chunkBytes = Integer.parseInt(sizeLine.strip(), 16);
            write(out, sizeLine);
            out.write(in.readNBytes(chunkBytes + "\r\n".length()));
        } while (chunkBytes > 0);
    }

    private static List<String> headerLines(InputStream in) throws IOException {
        return new ArrayList<>(readThrough(in, "\r\n\r\n").strip().lines().toList());
    }

    private static String readThrough(InputStream in, String end) throws IOException {
        StringBuilder text = new StringBuilder();
        while (text.indexOf(end, text.length() - end.length()) < 0) {
            int next = in.read();
            if (next < 0) {
                throw new EOFException();
            }
            text.append((char) next);
        }
        return text.toString();
    }

    private static Request parse(List<String> headerLines) {
        Map<String, String> headers = new HashMap<>();
        for (String line : headerLines.subList(1, headerLines.size())) {
            String[] header = line.split(": ?", 2);
            headers.put(header[0].toLowerCase(Locale.ROOT), header[1]);
        }
        String[] requestLine = headerLines.get(0).split(" ");
        return new Request(requestLine[0], requestLine[1], headers);
    }

    private static void write(OutputStream out, String text) throws IOException {
        out.write(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
