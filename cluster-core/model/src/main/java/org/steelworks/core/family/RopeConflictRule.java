package org.steelworks.core.family;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.core.spec.ModelSpec;

/**
 * Judges a configuration that has both {@code rope_scaling} and {@code rope_parameters}. Its author means the saved
 * parameters with the added scaling. In most families, transformers 5 ignores all of {@code rope_parameters} instead,
 * including its {@code rope_theta}. The keys conflict unless the author, transformers and {@link RopeConfig} arrive at
 * the same model.
 */
final class RopeConflictRule {
    private static final String PARAMETERS = RopeConfig.PARAMETERS;
    private static final String SCALING = RopeConfig.SCALING;
    private static final String FULL = "full_attention";
    private static final String SLIDING = "sliding_attention";
    private static final String OLD_TYPE = "type";
    private static final String BETA = "llama_4_scaling_beta";

    private RopeConflictRule() {}

    /**
     * Describes the conflict and the edit that removes it, or returns empty.
     *
     * @param keys the keys of a text model, which the family can read
     */
    static Optional<String> check(ModelFamily family, ConfigKeys keys) {
        if (keys.get(SCALING).isEmpty() || keys.get(PARAMETERS).isEmpty()) {
            return Optional.empty();
        }
        boolean adds = family.addsRopeScalingToFullAttention();
        ObjectNode meant = adds
                ? scaleFullAttention(keys.get(PARAMETERS), keys.get(SCALING))
                : scaleAllLayers(keys.get(PARAMETERS), keys.get(SCALING));
        ModelSpec model = family.read(keys);
        boolean agreesWithTransformers =
                adds ? keys.get(PARAMETERS).has(FULL) : isReadAs(model, family, keys.without(PARAMETERS));
        if (agreesWithTransformers
                && isReadAs(model, family, keys.without(SCALING).with(PARAMETERS, meant))) {
            return Optional.empty();
        }
        String cause = adds
                ? "transformers needs " + PARAMETERS + "." + FULL + " then, and takes a scaling's type only from "
                        + SCALING + "." + RopeConfig.TYPE
                : "transformers then ignores all of " + PARAMETERS + ", including its " + RopeConfig.THETA;
        return Optional.of("key " + keys.path(SCALING) + " conflicts with " + keys.path(PARAMETERS) + ": " + cause
                + ". Remove " + keys.path(SCALING) + ", and set " + keys.path(PARAMETERS) + " to " + meant);
    }

    private static boolean isReadAs(ModelSpec model, ModelFamily family, ConfigKeys keys) {
        try {
            return family.read(keys).equals(model);
        } catch (IllegalArgumentException unsupported) {
            return false;
        }
    }

    private static ObjectNode scaleFullAttention(JsonNode parameters, JsonNode scaling) {
        ObjectNode all = JsonNodeFactory.instance.objectNode();
        all.set(FULL, scale(ofLayers(parameters, FULL), ofLayers(scaling, FULL)));
        all.set(SLIDING, scale(parameters.path(SLIDING), scaling.path(SLIDING)));
        return all;
    }

    private static ObjectNode scaleAllLayers(JsonNode parameters, JsonNode scaling) {
        if (!isByLayerType(parameters) && !isByLayerType(scaling)) {
            return scale(parameters, scaling);
        }
        ObjectNode all = JsonNodeFactory.instance.objectNode();
        for (JsonNode settings : List.of(parameters, scaling)) {
            for (Map.Entry<String, JsonNode> field : settings.properties()) {
                if (field.getValue().isObject()) {
                    String type = field.getKey();
                    all.set(type, scale(ofLayers(parameters, type), ofLayers(scaling, type)));
                }
            }
        }
        return all;
    }

    private static boolean isByLayerType(JsonNode settings) {
        return settings.properties().stream().anyMatch(field -> field.getValue().isObject());
    }

    private static JsonNode ofLayers(JsonNode settings, String layerType) {
        return isByLayerType(settings) ? settings.path(layerType) : settings;
    }

    /** A scaling of another type replaces the saved scaling. One of the same type changes only the keys that it has. */
    private static ObjectNode scale(JsonNode saved, JsonNode scaling) {
        String savedType = typeOf(saved, "default");
        String type = typeOf(scaling, savedType);
        ObjectNode settings = JsonNodeFactory.instance.objectNode().put(RopeConfig.TYPE, type);
        for (Map.Entry<String, JsonNode> field : saved.properties()) {
            if (type.equals(savedType) || isIndependentOfScaling(field.getKey(), saved)) {
                settings.set(field.getKey(), field.getValue());
            }
        }
        scaling.properties().forEach(field -> settings.set(field.getKey(), field.getValue()));
        settings.remove(OLD_TYPE);
        return settings.put(RopeConfig.TYPE, type);
    }

    private static String typeOf(JsonNode settings, String absent) {
        return settings.path(RopeConfig.TYPE).asText(settings.path(OLD_TYPE).asText(absent));
    }

    /** Ministral 3 scales its queries by the original context length, whatever its RoPE. */
    private static boolean isIndependentOfScaling(String key, JsonNode saved) {
        return List.of(RopeConfig.THETA, RopeConfig.PARTIAL_ROTARY_FACTOR, BETA).contains(key)
                || key.startsWith("mrope_")
                || (key.equals(RopeConfig.ORIGINAL_MAX_POSITIONS) && saved.has(BETA));
    }
}
