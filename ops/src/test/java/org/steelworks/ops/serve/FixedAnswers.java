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

/**
 * A stub server for the chat page. It uses the content security policy of {@code steel serve} and replays queued
 * responses in OpenAI's format. A test can release their chunks one by one.
 */
final class FixedAnswers implements AutoCloseable {
    static final String CHAT = "quickstart/model";
    static final String TEXT = "my/run";
    private static final String POLICY =
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:;"
                    + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
    private static final String MODELS =
            "{\"object\":\"list\",\"data\":[" + model(CHAT, true) + "," + model(TEXT, false) + "]}";
    private static final Map<String, String> TYPES =
            Map.of("html", "text/html; charset=utf-8", "css", "text/css", "js", "text/javascript");

    /** A scripted response: streamed chunks, an HTTP error, or a stream that fails midway. */
    sealed interface Answer {
        record Pieces(String reasoning, List<String> texts) implements Answer {}

        record Refusal(int status, String code, String message) implements Answer {}

        record Breaks(String text, String message) implements Answer {}
    }

    private final HttpServer server;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Queue<Answer> answers = new ConcurrentLinkedQueue<>();
    private volatile Semaphore pieces = new Semaphore(Integer.MAX_VALUE);
    private volatile String key = "";
    final List<JsonNode> requests = new CopyOnWriteArrayList<>();
    /** Counted down when a client disconnects during a streamed response. */
    final CountDownLatch disconnected = new CountDownLatch(1);

    FixedAnswers() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::page);
        server.createContext("/v1/", this::api);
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
        answers.add(new Answer.Pieces("", List.of(texts)));
    }

    void answer(Answer answer) {
        answers.add(answer);
    }

    /** Makes each later chunk wait for {@link #release}. */
    void hold() {
        pieces = new Semaphore(0);
    }

    void release(int count) {
        pieces.release(count);
    }

    void requireKey(String required) {
        key = required;
    }

    private void page(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath();
        String name = path.equals("/") ? "index.html" : path.substring(1);
        try (exchange;
                InputStream file = FixedAnswers.class.getResourceAsStream("page/" + name)) {
            if (file == null) {
                exchange.sendResponseHeaders(404, -1);
                return;
            }
            exchange.getResponseHeaders().add("Content-Security-Policy", POLICY);
            send(exchange, 200, TYPES.get(name.substring(name.lastIndexOf('.') + 1)), file.readAllBytes());
        }
    }

    private void api(HttpExchange exchange) throws IOException {
        try (exchange) {
            byte[] body = exchange.getRequestBody().readAllBytes();
            String authorization = exchange.getRequestHeaders().getFirst("Authorization");
            if (!key.isEmpty() && !("Bearer " + key).equals(authorization)) {
                refuse(exchange, new Answer.Refusal(401, "invalid_api_key", "wrong key"));
            } else if (exchange.getRequestURI().getPath().equals("/v1/models")) {
                send(exchange, 200, "application/json", MODELS.getBytes(StandardCharsets.UTF_8));
            } else {
                requests.add(new ObjectMapper().readTree(body));
                Answer answer = answers.remove();
                if (answer instanceof Answer.Refusal refusal) {
                    refuse(exchange, refusal);
                } else {
                    write(exchange, answer);
                }
            }
        }
    }

    private static void refuse(HttpExchange exchange, Answer.Refusal refusal) throws IOException {
        exchange.getResponseHeaders().add("Retry-After", "3");
        send(exchange, refusal.status(), "application/json", error(refusal.code(), refusal.message()));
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

    private void write(HttpExchange exchange, Answer answer) throws IOException {
        boolean isChat = exchange.getRequestURI().getPath().endsWith("/chat/completions");
        exchange.getResponseHeaders().add("Content-Type", "text/event-stream");
        exchange.sendResponseHeaders(200, 0);
        OutputStream out = exchange.getResponseBody();
        ObjectMapper json = new ObjectMapper();
        List<String> texts =
                answer instanceof Answer.Pieces all ? all.texts() : List.of(((Answer.Breaks) answer).text());
        try {
            if (answer instanceof Answer.Pieces all && !all.reasoning().isEmpty()) {
                event(
                        out,
                        choice(
                                "\"delta\":{\"reasoning_content\":" + json.writeValueAsString(all.reasoning()) + "}",
                                "null"));
            }
            for (String text : texts) {
                pieces.acquire();
                String quoted = json.writeValueAsString(text);
                event(out, choice(isChat ? "\"delta\":{\"content\":" + quoted + "}" : "\"text\":" + quoted, "null"));
            }
            if (answer instanceof Answer.Breaks breaks) {
                event(out, new String(error("server_error", breaks.message()), StandardCharsets.UTF_8));
                return;
            }
            event(out, choice(isChat ? "\"delta\":{}" : "\"text\":\"\"", "\"stop\""));
            event(
                    out,
                    "{\"choices\":[],\"usage\":{\"prompt_tokens\":9,\"completion_tokens\":" + texts.size()
                            + ",\"total_tokens\":" + (9 + texts.size()) + "}}");
            event(out, "[DONE]");
        } catch (IOException gone) {
            disconnected.countDown();
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private static String choice(String content, String finish) {
        return "{\"choices\":[{\"index\":0," + content + ",\"finish_reason\":" + finish + "}]}";
    }

    private static void event(OutputStream out, String data) throws IOException {
        out.write(("data: " + data + "\n\n").getBytes(StandardCharsets.UTF_8));
        out.flush();
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
