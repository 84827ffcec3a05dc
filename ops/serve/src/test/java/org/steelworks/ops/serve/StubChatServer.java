package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * A stub server for the chat page. It uses the content security policy of {@code steel serve} and replays queued
 * responses in OpenAI's format. A test can release their chunks one by one.
 */
final class StubChatServer implements AutoCloseable {
    static final String CHAT_MODEL = "quickstart/model";
    static final String BASE_MODEL = "my/run";
    private static final String CONTENT_SECURITY_POLICY =
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:;"
                    + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
    private static final String MODELS =
            "{\"object\":\"list\",\"data\":[" + model(CHAT_MODEL, true) + "," + model(BASE_MODEL, false) + "]}";
    private static final Map<String, String> CONTENT_TYPES =
            Map.of("html", "text/html; charset=utf-8", "css", "text/css", "js", "text/javascript");

    /** A scripted response: streamed chunks, an HTTP error, or a stream that fails midway. */
    sealed interface Answer {
        record Chunks(String reasoning, List<String> texts) implements Answer {}

        record HttpError(int status, String code, String message) implements Answer {}

        record MidStreamFailure(String text, String message) implements Answer {}
    }

    private final HttpServer server;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Queue<Answer> answers = new ConcurrentLinkedQueue<>();
    private volatile Semaphore chunkPermits = new Semaphore(Integer.MAX_VALUE);
    private volatile String apiKey = "";
    final List<JsonNode> requests = new CopyOnWriteArrayList<>();
    /** Counted down when a client disconnects during a streamed response. */
    final CountDownLatch disconnected = new CountDownLatch(1);

    StubChatServer() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::servePage);
        server.createContext("/v1/", this::serveApi);
        server.setExecutor(threads);
        server.start();
    }

    private static String model(String id, boolean chat) {
        return "{\"id\":\"" + id
                + "\",\"object\":\"model\",\"created\":1,\"owned_by\":\"steelworks\",\"max_model_len\":512,"
                + "\"chat\":" + chat + ",\"notes\":[],\"defaults\":{\"temperature\":0.7,\"top_p\":0.8,\"top_k\":50}}";
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort() + "/";
    }

    void answer(String... texts) {
        answers.add(new Answer.Chunks("", List.of(texts)));
    }

    void answer(Answer answer) {
        answers.add(answer);
    }

    /** Makes each later chunk wait for {@link #release}. */
    void hold() {
        chunkPermits = new Semaphore(0);
    }

    void release(int count) {
        chunkPermits.release(count);
    }

    void requireKey(String required) {
        apiKey = required;
    }

    private void servePage(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath();
        String name = path.equals("/") ? "index.html" : path.substring(1);
        try (exchange;
                InputStream file = StubChatServer.class.getResourceAsStream("page/" + name)) {
            if (file == null) {
                exchange.sendResponseHeaders(404, -1);
                return;
            }
            exchange.getResponseHeaders().add("Content-Security-Policy", CONTENT_SECURITY_POLICY);
            send(exchange, 200, CONTENT_TYPES.get(name.substring(name.lastIndexOf('.') + 1)), file.readAllBytes());
        }
    }

    private void serveApi(HttpExchange exchange) throws IOException {
        try (exchange) {
            byte[] body = exchange.getRequestBody().readAllBytes();
            String authorization = exchange.getRequestHeaders().getFirst("Authorization");
            if (!apiKey.isEmpty() && !("Bearer " + apiKey).equals(authorization)) {
                sendError(exchange, new Answer.HttpError(401, "invalid_api_key", "wrong key"));
            } else if (exchange.getRequestURI().getPath().equals("/v1/models")) {
                send(exchange, 200, "application/json", MODELS.getBytes(StandardCharsets.UTF_8));
            } else {
                requests.add(new ObjectMapper().readTree(body));
                Answer answer = answers.remove();
                if (answer instanceof Answer.HttpError httpError) {
                    sendError(exchange, httpError);
                } else {
                    streamResponse(exchange, answer);
                }
            }
        }
    }

    private static void sendError(HttpExchange exchange, Answer.HttpError httpError) throws IOException {
        exchange.getResponseHeaders().add("Retry-After", "3");
        send(exchange, httpError.status(), "application/json", error(httpError.code(), httpError.message()));
    }

    private static byte[] error(String code, String message) {
        return ("{\"error\":{\"message\":\"" + message + "\",\"type\":\"error\",\"param\":null,\"code\":\"" + code
                        + "\"}}")
                .getBytes(StandardCharsets.UTF_8);
    }

    private static void send(HttpExchange exchange, int status, String type, byte[] body) throws IOException {
        exchange.getResponseHeaders().add("Content-Type", type);
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
    }

    private void streamResponse(HttpExchange exchange, Answer answer) throws IOException {
        boolean isChat = exchange.getRequestURI().getPath().endsWith("/chat/completions");
        exchange.getResponseHeaders().add("Content-Type", "text/event-stream");
        exchange.sendResponseHeaders(200, 0);
        OutputStream out = exchange.getResponseBody();
        ObjectMapper json = new ObjectMapper();
        List<String> texts = answer instanceof Answer.Chunks chunks
                ? chunks.texts()
                : List.of(((Answer.MidStreamFailure) answer).text());
        try {
            if (answer instanceof Answer.Chunks chunks && !chunks.reasoning().isEmpty()) {
                sendEvent(
                        out,
                        choice(
                                "\"delta\":{\"reasoning_content\":" + json.writeValueAsString(chunks.reasoning()) + "}",
                                "null"));
            }
            for (String text : texts) {
                awaitPermit(out);
                String quoted = json.writeValueAsString(text);
                sendEvent(
                        out, choice(isChat ? "\"delta\":{\"content\":" + quoted + "}" : "\"text\":" + quoted, "null"));
            }
            if (answer instanceof Answer.MidStreamFailure failure) {
                sendEvent(out, new String(error("server_error", failure.message()), StandardCharsets.UTF_8));
                return;
            }
            sendEvent(out, choice(isChat ? "\"delta\":{}" : "\"text\":\"\"", "\"stop\""));
            sendEvent(
                    out,
                    "{\"choices\":[],\"usage\":{\"prompt_tokens\":9,\"completion_tokens\":" + texts.size()
                            + ",\"total_tokens\":" + (9 + texts.size()) + "}}");
            sendEvent(out, "[DONE]");
        } catch (IOException gone) {
            disconnected.countDown();
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    /** Sends comments while it waits, because only a failing write reveals that the client has disconnected. */
    private void awaitPermit(OutputStream out) throws IOException, InterruptedException {
        while (!chunkPermits.tryAcquire(100, TimeUnit.MILLISECONDS)) {
            out.write(": waiting\n\n".getBytes(StandardCharsets.UTF_8));
            out.flush();
        }
    }

    private static String choice(String content, String finish) {
        return "{\"choices\":[{\"index\":0," + content + ",\"finish_reason\":" + finish + "}]}";
    }

    private static void sendEvent(OutputStream out, String data) throws IOException {
        out.write(("data: " + data + "\n\n").getBytes(StandardCharsets.UTF_8));
        out.flush();
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
