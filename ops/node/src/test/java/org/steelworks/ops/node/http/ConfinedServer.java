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
    static final String SECRET_MARKER = "marker-7f3a91";
    static final List<String> ALLOWED_REWARD_COMMAND = List.of("/usr/bin/env", "reward", "--strict");
    static final int MAX_PRIORITY = 5;

    /** The read root. It contains the node's folder and {@code HF_HOME}. */
    final Path readRoot;
    /** The write root, inside the read root. */
    final Path writeRoot;
    /** A folder outside all roots. */
    final Path outside;

    final RunningServer server;
    private final Map<Role, String> tokens = new EnumMap<>(Role.class);

    ConfinedServer(Path temp) throws Exception {
        readRoot = Files.createDirectories(temp.resolve("root"));
        writeRoot = Files.createDirectories(readRoot.resolve("scratch"));
        outside = write(temp.resolve("outside/marker"), SECRET_MARKER).getParent();
        Map<String, Object> settings = Map.of(
                "steel.access.read-roots", List.of(readRoot.toString()),
                "steel.access.write-roots", List.of(writeRoot.toString()),
                "steel.access.reward-commands", List.of(ALLOWED_REWARD_COMMAND),
                "steel.access.max-priority", MAX_PRIORITY,
                "steel.aeron.key-file",
                        write(readRoot.resolve("keys/link"), SECRET_MARKER).toString());
        server = new RunningServer(
                Files.createDirectories(readRoot.resolve("node")),
                ConfigFactory.parseMap(settings),
                new HubSettings(
                        Map.of("HF_HOME", readRoot.resolve("hf").toString(), "HF_HUB_OFFLINE", "1"), Duration.ZERO));
        for (Role role : Role.values()) {
            tokens.put(role, token(role.key() + "-1", role));
        }
        write(readRoot.resolve("model/config.json"), "{}");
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
    String sftRecipe(Object data) {
        return "kind: sft\nmodel: {init: '%s'}\ndata: {train: [{path: '%s'}]}\ntrain: {steps: 1, global_batch: 8}\n"
                .formatted(readRoot.resolve("model"), data);
    }

    /**
     * @param fields alternating field names and values. The field {@code key} is sent as the Idempotency-Key header.
     */
    ApiResponse submit(String token, Object recipe, Object... fields) throws Exception {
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

    ApiResponse post(String token, String path, Map<String, ?> body) throws Exception {
        return send(token, server.request(path), body);
    }

    private ApiResponse send(String token, HttpRequest.Builder request, Map<String, ?> body) throws Exception {
        HttpResponse<String> response = server.send(request.header("Authorization", "Bearer " + token)
                .POST(HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(body))));
        return new ApiResponse(response.statusCode(), JSON.readTree(response.body()));
    }

    record ApiResponse(int status, JsonNode body) {
        ApiResponse hasStatus(int expected) {
            assertThat(status).as(body.toString()).isEqualTo(expected);
            return this;
        }

        ApiResponse leaksNoSecret() {
            assertThat(body.toString()).doesNotContain(SECRET_MARKER);
            return this;
        }

        /** @param setting the key under {@code steel.access} that the hint must name */
        ApiResponse isForbiddenBy(String setting) {
            hasStatus(403).leaksNoSecret();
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
