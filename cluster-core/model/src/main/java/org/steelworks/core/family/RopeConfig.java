package org.steelworks.core.family;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.steelworks.core.spec.RopeSpec;

/**
 * Reads and writes the RoPE settings of a {@code config.json}. Transformers 4 uses {@code rope_theta} and
 * {@code rope_scaling}. Transformers 5 uses {@code rope_parameters}, either globally or per layer type.
 */
final class RopeConfig {
    private static final String THETA = "rope_theta";
    private static final String FACTOR = "factor";
    private static final String ORIGINAL_MAX_POSITIONS = "original_max_position_embeddings";
    private static final String SUPPORTED = "the supported types are default, linear, llama3, yarn";
    private static final String PARTIAL_ROTARY_FACTOR = "partial_rotary_factor";
    /** Later keys override earlier ones, as in transformers. */
    private static final List<String> SETTINGS_KEYS = List.of("rope_parameters", "rope_scaling");

    private RopeConfig() {}

    static RopeSpec read(ConfigKeys config, int maxPositions) {
        rejectPartialRotary(config);
        RopeSpec rope = RopeSpec.unscaled(config.number(THETA, 10_000));
        for (String key : SETTINGS_KEYS) {
            if (config.has(key) && !config.get(key).isObject()) {
                throw config.invalid(key, "an object with rope_type and its parameters is expected");
            }
            if (!config.get(key).isEmpty()) {
                rope = readForAllLayers(config, key, rope.theta(), maxPositions);
            }
        }
        return rope;
    }

    private static RopeSpec readForAllLayers(ConfigKeys config, String key, double theta, int maxPositions) {
        List<ConfigKeys> objects = layerTypeSettings(config, key);
        RopeSpec first = readObject(objects.get(0), theta, maxPositions);
        for (ConfigKeys object : objects) {
            RopeSpec layerRope = readObject(object, theta, maxPositions);
            if (layerRope.theta() != first.theta()) {
                throw object.invalid(
                        THETA, layerRope.theta(), "other layers have " + first.theta() + ", and all must agree");
            }
            if (!layerRope.equals(first)) {
                throw object.invalid(
                        "rope_type",
                        layerRope.scalingConfig(),
                        "other layers have " + first.scalingConfig() + ", and all must agree");
            }
        }
        return first;
    }

    /**
     * Returns the settings of the layer types that the model uses, or the object itself if it is not split by layer
     * type.
     */
    private static List<ConfigKeys> layerTypeSettings(ConfigKeys config, String key) {
        List<ConfigKeys> all = new ArrayList<>();
        List<ConfigKeys> used = new ArrayList<>();
        for (Map.Entry<String, JsonNode> field : config.get(key).properties()) {
            if (field.getValue().isObject()) {
                ConfigKeys object = config.nested(key).nested(field.getKey());
                all.add(object);
                for (JsonNode type : config.get("layer_types")) {
                    if (type.asText().equals(field.getKey())) {
                        used.add(object);
                    }
                }
            }
        }
        if (all.isEmpty()) {
            return List.of(config.nested(key));
        }
        return used.isEmpty() ? all : used;
    }

    private static RopeSpec readObject(ConfigKeys keys, double outerTheta, int maxPositions) {
        rejectPartialRotary(keys);
        double theta = keys.number(THETA, outerTheta);
        String typeKey = keys.has("rope_type") ? "rope_type" : "type";
        String type = keys.text(typeKey, "default");
        RopeSpec.Scaling scaling = Arrays.stream(RopeSpec.Scaling.values())
                .filter(known -> known.key().equals(type))
                .findFirst()
                .orElseThrow(() -> keys.invalid(typeKey, SUPPORTED));
        return switch (scaling) {
            case NONE -> {
                if (keys.number(FACTOR, 1) != 1) {
                    throw keys.invalid(FACTOR, "a factor needs a rope_type that scales; " + SUPPORTED);
                }
                yield RopeSpec.unscaled(theta);
            }
            case LINEAR -> RopeSpec.linear(theta, required(keys, FACTOR, scaling));
            case LLAMA3 -> llama3(keys, theta, maxPositions);
            case YARN -> yarn(keys, theta, maxPositions);
            case LONGROPE, PROPORTIONAL -> throw keys.invalid(typeKey, SUPPORTED);
        };
    }

    private static RopeSpec llama3(ConfigKeys keys, double theta, int maxPositions) {
        double factor = required(keys, FACTOR, RopeSpec.Scaling.LLAMA3);
        double lowFreqFactor = required(keys, "low_freq_factor", RopeSpec.Scaling.LLAMA3);
        double highFreqFactor = required(keys, "high_freq_factor", RopeSpec.Scaling.LLAMA3);
        if (highFreqFactor < lowFreqFactor) {
            throw keys.invalid("high_freq_factor", "it must not be below low_freq_factor");
        }
        return RopeSpec.llama3(theta, factor, originalPositions(keys, maxPositions), lowFreqFactor, highFreqFactor);
    }

    private static RopeSpec yarn(ConfigKeys keys, double theta, int maxPositions) {
        int originalMaxPositions = originalPositions(keys, maxPositions);
        double factor = positive(keys, FACTOR, (double) maxPositions / originalMaxPositions);
        double mscale = keys.number("mscale", 0);
        double mscaleAllDim = keys.number("mscale_all_dim", 0);
        double attentionFactor = mscale != 0 && mscaleAllDim != 0
                ? yarnMscale(factor, mscale) / yarnMscale(factor, mscaleAllDim)
                : yarnMscale(factor, 1);
        return new RopeSpec(
                theta,
                RopeSpec.Scaling.YARN,
                factor,
                originalMaxPositions,
                keys.number("beta_slow", 0) == 0 ? 1 : positive(keys, "beta_slow", 0),
                keys.number("beta_fast", 0) == 0 ? 32 : positive(keys, "beta_fast", 0),
                positive(keys, "attention_factor", attentionFactor),
                keys.bool("truncate", true));
    }

    /** As {@code get_mscale} in transformers. */
    private static double yarnMscale(double factor, double weight) {
        return factor <= 1 ? 1 : 0.1 * weight * StrictMath.log(factor) + 1;
    }

    private static int originalPositions(ConfigKeys keys, int maxPositions) {
        positive(keys, ORIGINAL_MAX_POSITIONS, 1);
        return keys.integer(ORIGINAL_MAX_POSITIONS, maxPositions);
    }

    private static double required(ConfigKeys keys, String key, RopeSpec.Scaling scaling) {
        return positive(keys.require(key, "rope_type " + scaling.key() + " needs it"), key, 0);
    }

    private static double positive(ConfigKeys keys, String key, double defaultValue) {
        double value = keys.number(key, defaultValue);
        if (keys.has(key) && !(value > 0 && Double.isFinite(value))) {
            throw keys.invalid(key, "a positive number is expected");
        }
        return value;
    }

    private static void rejectPartialRotary(ConfigKeys keys) {
        if (keys.number(PARTIAL_ROTARY_FACTOR, 1) != 1) {
            throw keys.invalid(PARTIAL_ROTARY_FACTOR, "the supported value is 1, which rotates the whole head");
        }
    }

    /** Writes the transformers 4 format, which transformers 5 also reads. */
    static void write(RopeSpec rope, ObjectNode config) {
        config.put(THETA, rope.theta());
        if (rope.scaling() != RopeSpec.Scaling.NONE) {
            config.set("rope_scaling", JSON.valueToTree(rope.scalingConfig()));
        }
    }
}
