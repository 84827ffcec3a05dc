package org.steelworks.ops.run.trust;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.device.Trust;
import org.steelworks.ops.run.files.ReasonJson;

/** The JSON form of a {@link Trust}, in the API and in the output of commands. */
public final class TrustJson {
    public static final String FIELD = "trust";

    private TrustJson() {}

    /** @param trust null for a job that does not train */
    public static JsonNode of(Trust trust) {
        if (trust == null) {
            return NullNode.getInstance();
        }
        ObjectNode node =
                JsonNodeFactory.instance.objectNode().put("state", trust.state().key());
        ReasonJson.put(node, trust.reason())
                .put("last_good_step", trust.isDoubtful() ? Long.valueOf(trust.lastGoodStep()) : null)
                .put("inherited", trust.inherited());
        trust.devices().forEach(node.putArray("devices")::add);
        return node;
    }

    /** Reads the field of a job or of results. Without it, as in those of earlier releases, the state is unchecked. */
    public static Trust read(JsonNode owner) {
        JsonNode node = owner.path(FIELD);
        List<String> devices = new ArrayList<>();
        node.path("devices").forEach(device -> devices.add(device.asText()));
        return Stream.of(Trust.State.values())
                .filter(state -> state.key().equals(node.path("state").asText()))
                .map(state -> new Trust(
                        state,
                        ReasonJson.read(node),
                        node.path("last_good_step").asLong(),
                        node.path("inherited").asBoolean(),
                        devices))
                .findFirst()
                .orElse(Trust.UNKNOWN);
    }
}
