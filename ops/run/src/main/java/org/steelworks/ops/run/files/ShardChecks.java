package org.steelworks.ops.run.files;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.CharConversionException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The content of {@code shard-checks.json}. {@link ShardIntegrityTracker} owns it. */
final class ShardChecks {
    static final long NONE = -1;

    private static final int VERSION = 1;

    /** For each shard, the last step recorded before its latest successful checksum verification began. */
    final List<Long> verifiedThroughStep = new ArrayList<>();

    /** For each node, the last step for which it is known to have served training data. */
    final Map<String, Long> lastStepByFeedNode = new TreeMap<>();

    /** The ids of the {@code ShardDamage} incidents that have been handled. */
    final Set<String> incidents = new TreeSet<>();

    /** Index of the shard to check next. */
    int nextShardIndex;

    /** The step of a checkpoint that precedes all unverified shard reads, or 0 for the start of the run. */
    long fallbackStep;

    /** The checkpoint that becomes the fallback once every shard has been checked after it. */
    long nextFallbackStep = NONE;

    long fallbackChosenMs;

    /** The last step known to be unaffected by a corrupt shard. It is {@link #NONE} unless a rollback is pending. */
    long lastTrustedStep = NONE;

    String damagedFile = "";

    static ShardChecks read(Path file) throws IOException {
        try {
            JsonNode root = JSON.readTree(Files.readAllBytes(file));
            if (nonNegativeLong(root.path("version")) != VERSION
                    || !root.path("checked_after").isArray()) {
                throw new IllegalArgumentException("it is not a record of version " + VERSION);
            }
            ShardChecks checks = new ShardChecks();
            root.path("checked_after").forEach(step -> checks.verifiedThroughStep.add(nonNegativeLong(step)));
            root.required("feeds")
                    .properties()
                    .forEach(feed -> checks.lastStepByFeedNode.put(feed.getKey(), nonNegativeLong(feed.getValue())));
            root.required("incidents").forEach(id -> checks.incidents.add(id.asText()));
            checks.nextShardIndex =
                    (int) Math.min(nonNegativeLong(root.required("next")), checks.verifiedThroughStep.size());
            checks.fallbackStep = nonNegativeLong(root.required("fallback"));
            checks.nextFallbackStep = root.has("next_fallback") ? nonNegativeLong(root.get("next_fallback")) : NONE;
            checks.fallbackChosenMs = nonNegativeLong(root.required("fallback_chosen_ms"));
            checks.lastTrustedStep = root.has("trusted") ? nonNegativeLong(root.get("trusted")) : NONE;
            checks.damagedFile = root.path("damaged_file").asText();
            return checks;
        } catch (JsonProcessingException | CharConversionException | IllegalArgumentException e) {
            String problem = e instanceof JsonProcessingException json ? json.getOriginalMessage() : e.getMessage();
            throw new IOException(
                    file + " is damaged (" + problem
                            + "): restore it, or delete it to trust the run's newest checkpoint",
                    e);
        }
    }

    private static long nonNegativeLong(JsonNode node) {
        if (!node.isIntegralNumber() || node.longValue() < 0) {
            throw new IllegalArgumentException("'" + node.asText() + "' is not a whole number of at least 0");
        }
        return node.longValue();
    }

    byte[] bytes() throws IOException {
        ObjectNode root = JSON.createObjectNode().put("version", VERSION).put("next", nextShardIndex);
        root.put("fallback", fallbackStep).put("fallback_chosen_ms", fallbackChosenMs);
        if (nextFallbackStep != NONE) {
            root.put("next_fallback", nextFallbackStep);
        }
        if (lastTrustedStep != NONE) {
            root.put("trusted", lastTrustedStep).put("damaged_file", damagedFile);
        }
        lastStepByFeedNode.forEach(root.putObject("feeds")::put);
        incidents.forEach(root.putArray("incidents")::add);
        verifiedThroughStep.forEach(root.putArray("checked_after")::add);
        return JSON.writeValueAsBytes(root);
    }
}
