package org.steelworks.ops.node.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.job.JobOwner;
import org.steelworks.ops.remote.hub.HubSettings;

/** A server with {@code steel.access} settings, a token of each role, and marker files that only an administrator may read. */
final class ConfinedServer implements AutoCloseable {
    static final ObjectMapper JSON = new ObjectMapper();
    static final String MARKER = "marker-7f3a91";
    static final List<String> REWARD = List.of("/usr/bin/env", "reward", "--strict");
    static final int MAX_PRIORITY = 5;

    /** The read root. It contains the node's folder and {@code HF_HOME}. */
    final Path root;
    /** The write root, inside the read root. */
    final Path scratch;
    /** A folder outside all roots. */
    final Path outside;

    final RunningServer server;
    private final Map<Role, String> tokens = new EnumMap<>(Role.class);

    ConfinedServer(Path temp) throws Exception {
        root = Files.createDirectories(temp.resolve("root"));
        scratch = Files.createDirectories(root.resolve("scratch"));
        outside = write(temp.resolve("outside/marker"), MARKER).getParent();
        Map<String, Object> settings = Map.of(
                "steel.access.read-roots", List.of(root.toString()),
                "steel.access.write-roots", List.of(scratch.toString()),
                "steel.access.reward-commands", List.of(REWARD),
                "steel.access.max-priority", MAX_PRIORITY,
                "steel.aeron.key-file", write(root.resolve("keys/link"), MARKER).toString());
        server = new RunningServer(
                Files.createDirectories(root.resolve("node")),
                ConfigFactory.parseMap(settings),
                new HubSettings(
                        Map.of("HF_HOME", root.resolve("hf").toString(), "HF_HUB_OFFLINE", "1"), Duration.ZERO));
        for (Role role : Role.values()) {
            tokens.put(role, token(role.key() + "-1", role));
        }
        write(root.resolve("model/config.json"), "{}");
    }

    static Path write(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        return Files.writeString(file, text);
    }

    String token(Role role) {
        return tokens.get(role);
    }

    String token(String name, Role role) throws IOException {
        return server.tokens
                .create(new JobOwner(name, 0, 0), role, null, "test")
                .token();
    }

    /** Returns a valid SFT recipe with {@code data} as its training data path. */
    String sft(Object data) {
        return "kind: sft\nmodel: {init: '%s'}\ndata: {train: [{path: '%s'}]}\ntrain: {steps: 1, global_batch: 8}\n"
                .formatted(root.resolve("model"), data);
    }

    /**
     * @param fields alternating field names and values. The field {@code key} is sent as the Idempotency-Key header.
     */
    Answer submit(String token, Object recipe, Object... fields) throws Exception {
        Map<String, Object> body = new HashMap<>(Map.of("recipe", recipe.toString()));
        for (int i = 0; i < fields.length; i += 2) {
            body.put((String) fields[i], fields[i + 1] instanceof Path path ? path.toString() : fields[i + 1]);
        }
        HttpRequest.Builder request = server.request("/api/v1/jobs");
        if (body.remove("key") instanceof String key) {
            request.header("Idempotency-Key", key);
        }
        return send(token, request, body);
    }

    Answer post(String token, String path, Map<String, ?> body) throws Exception {
        return send(token, server.request(path), body);
    }

    private Answer send(String token, HttpRequest.Builder request, Map<String, ?> body) throws Exception {
        HttpResponse<String> response = server.send(request.header("Authorization", "Bearer " + token)
                .POST(HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(body))));
        return new Answer(response.statusCode(), JSON.readTree(response.body()));
    }

    record Answer(int status, JsonNode body) {
        Answer is(int expected) {
            assertThat(status).as(body.toString()).isEqualTo(expected);
            return this;
        }

        Answer quotesNothing() {
            assertThat(body.toString()).doesNotContain(MARKER);
            return this;
        }

        /** @param setting the key under {@code steel.access} that the hint must name */
        Answer forbidden(String setting) {
            is(403).quotesNothing();
            assertThat(text("hint")).contains("steel.access." + setting);
            return this;
        }

        String text(String field) {
            return body.path(field).asText();
        }
    }

    @Override
    public void close() {
        server.close();
    }
}
