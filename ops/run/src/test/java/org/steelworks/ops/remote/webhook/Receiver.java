package org.steelworks.ops.remote.webhook;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A webhook receiver on loopback that records its requests. */
public final class Receiver implements AutoCloseable {
    /** The secret part of the URL. */
    public static final String SECRET = "c4n4ry0fThisTest";

    /** A response. With the status 0, the request is never answered. */
    public record Reply(int status, String body, int retryAfter) {}

    final List<JsonNode> messages = new CopyOnWriteArrayList<>();
    volatile String authorization;
    private final HttpServer server;

    /** @param replies the first responses. Later requests succeed */
    public Receiver(Reply... replies) throws IOException {
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/" + SECRET, exchange -> {
            Reply reply = messages.size() < replies.length ? replies[messages.size()] : new Reply(200, "ok", 0);
            authorization = exchange.getRequestHeaders().getFirst("Authorization");
            messages.add(JSON.readTree(exchange.getRequestBody().readAllBytes()));
            if (reply.status() != 0) {
                exchange.getResponseHeaders().add("Retry-After", Integer.toString(reply.retryAfter()));
                exchange.sendResponseHeaders(reply.status(), 0);
                exchange.getResponseBody().write(reply.body().getBytes(StandardCharsets.UTF_8));
                exchange.close();
            }
        });
        server.start();
    }

    public String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort() + "/" + SECRET;
    }

    /** Returns the received events of one type. */
    public List<JsonNode> events(String type) {
        List<JsonNode> events = new ArrayList<>();
        messages.forEach(message -> message.path("events").forEach(events::add));
        events.removeIf(event -> !event.path("event").asText().equals(type));
        return events;
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
