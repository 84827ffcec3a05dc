package org.steelworks.core.family;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RopeSpec;

/**
 * Reads and writes the RoPE settings of a {@code config.json}. Transformers 4 uses {@code rope_theta} and
 * {@code rope_scaling}. Transformers 5 uses {@code rope_parameters}, either globally or per layer type.
 */
final class RopeConfig {
    static final String THETA = "rope_theta";
    private static final String FACTOR = "factor";
    static final String ORIGINAL_MAX_POSITIONS = "original_max_position_embeddings";
    private static final Set<RopeSpec.Scaling> OF_LLAMA = EnumSet.range(RopeSpec.Scaling.NONE, RopeSpec.Scaling.YARN);
    static final String PARTIAL_ROTARY_FACTOR = "partial_rotary_factor";
    static final String PARAMETERS = "rope_parameters";
    static final String SCALING = "rope_scaling";
    static final String TYPE = "rope_type";
    private static final String ATTENTION_FACTOR = "attention_factor";
    /** Later keys override earlier ones, as in transformers. */
    private static final List<String> SETTINGS_KEYS = List.of(PARAMETERS, SCALING);

    private RopeConfig() {}

    /** Reads the RoPE of a family with Llama's layers. Stored runs depend on how it combines the keys. */
    static RopeSpec read(ConfigKeys config, int maxPositions) {
        rejectPartialRotary(config);
        RopeSpec rope = RopeSpec.unscaled(config.number(THETA, 10_000));
        for (String key : SETTINGS_KEYS) {
            requireObject(config, key);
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
        RopeSpec.Scaling scaling = scaling(keys, OF_LLAMA);
        if (scaling == RopeSpec.Scaling.NONE && keys.number(FACTOR, 1) != 1) {
            throw keys.invalid(FACTOR, "a factor needs a rope_type that scales; " + supported(OF_LLAMA));
        }
        return scaled(keys, scaling, theta, maxPositions);
    }

    /** Reads the one RoPE of a family that rotates whole heads. */
    static RopeSpec readWhole(ConfigKeys config) {
        return whole(readPartial(config));
    }

    /** Reads the one RoPE of a family that may rotate only a part of each head. */
    static RopeSpec readPartial(ConfigKeys config) {
        return readFlat(config, settings(config), EnumSet.allOf(RopeSpec.Scaling.class));
    }

    /** As {@link #readPartial}, for a family whose only scaling is LongRoPE. Older files call that su or yarn. */
    static RopeSpec readLongRope(ConfigKeys config) {
        ConfigKeys settings = settings(config);
        if (List.of("su", "yarn").contains(settings.text(typeKey(settings), ""))) {
            settings = settings.with(TYPE, TextNode.valueOf(RopeSpec.Scaling.LONGROPE.key()));
        }
        return readFlat(config, settings, EnumSet.of(RopeSpec.Scaling.NONE, RopeSpec.Scaling.LONGROPE));
    }

    /** The object with the settings. {@code rope_scaling} replaces {@code rope_parameters} unless it is empty. */
    static ConfigKeys settings(ConfigKeys config) {
        SETTINGS_KEYS.forEach(key -> requireObject(config, key));
        return config.nested(config.get(SCALING).isEmpty() ? PARAMETERS : SCALING);
    }

    private static RopeSpec readFlat(ConfigKeys config, ConfigKeys settings, Set<RopeSpec.Scaling> supported) {
        for (LayerType type : LayerType.values()) {
            if (settings.has(type.key())) {
                throw settings.invalid(type.key(), "set", "this model_type has one RoPE for all layers");
            }
        }
        ConfigKeys keys = config.has(ORIGINAL_MAX_POSITIONS)
                ? settings.with(ORIGINAL_MAX_POSITIONS, config.get(ORIGINAL_MAX_POSITIONS))
                : settings;
        return readSettings(config, keys, config.positive(THETA, 10_000), supported);
    }

    /**
     * Reads the RoPE of one layer type, in a family that rotates whole heads. {@code rope_scaling} adds to the settings
     * of full attention.
     *
     * @param theta applies if the settings have none
     */
    static RopeSpec readOf(LayerType type, ConfigKeys config, double theta) {
        SETTINGS_KEYS.forEach(key -> requireObject(config, key));
        ConfigKeys all = config.nested(PARAMETERS);
        requireObject(all, type.key());
        if (!all.bool("truncate", true)) {
            throw all.invalid("truncate", "it is not supported with a RoPE for each layer type");
        }
        ConfigKeys keys = all.nested(type.key());
        if (!config.has(PARAMETERS)) {
            // transformers starts from this entry, which hides the older spelling "type".
            keys = keys.with(TYPE, TextNode.valueOf(RopeSpec.Scaling.NONE.key()));
        }
        if (type == LayerType.FULL_ATTENTION) {
            for (Map.Entry<String, JsonNode> field : config.get(SCALING).properties()) {
                keys = keys.with(field.getKey(), field.getValue());
            }
        }
        // transformers does not read truncate from the settings of a layer type.
        return whole(readSettings(
                config, keys.without("truncate"), theta, EnumSet.complementOf(EnumSet.of(RopeSpec.Scaling.LONGROPE))));
    }

    /** For a family that has no settings outside those of its layer types. Returns the keys for {@link #readOf}. */
    static ConfigKeys requireByLayerType(ConfigKeys config, List<LayerType> types) {
        ConfigKeys settings = settings(config);
        types.stream()
                .filter(LayerType::isAttention)
                .forEach(type -> settings.require(type.key(), "this model_type has a RoPE for each layer type"));
        return config.with(PARAMETERS, settings.copy()).without(SCALING);
    }

    private static RopeSpec readSettings(
            ConfigKeys config, ConfigKeys keys, double theta, Set<RopeSpec.Scaling> supported) {
        double outerFraction = config.isNull(PARTIAL_ROTARY_FACTOR) ? 1 : config.number(PARTIAL_ROTARY_FACTOR, 1);
        double fraction = keys.number(PARTIAL_ROTARY_FACTOR, outerFraction);
        if (!(fraction >= 0 && fraction <= 1)) {
            throw config.invalid(PARTIAL_ROTARY_FACTOR, fraction, "a number from 0 to 1 is expected");
        }
        int maxPositions = config.positiveInteger("max_position_embeddings", 2048);
        return scaled(keys, scaling(keys, supported), keys.positive(THETA, theta), maxPositions)
                .withRotaryFraction(fraction);
    }

    /** Where whole heads are rotated, transformers ignores a fraction without scaling, and fails with most others. */
    private static RopeSpec whole(RopeSpec rope) {
        if (rope.scaling() == RopeSpec.Scaling.NONE) {
            return rope.withRotaryFraction(1);
        }
        if (rope.scaling() != RopeSpec.Scaling.PROPORTIONAL && rope.rotaryFraction() != 1) {
            throw new IllegalArgumentException("key " + PARTIAL_ROTARY_FACTOR + " is " + rope.rotaryFraction()
                    + ": the supported value of this model_type is 1, which rotates the whole head");
        }
        return rope;
    }

    /** Checks that the RoPE fits the size of the heads. */
    static void checkSizes(ModelSpec spec) {
        RopeSpec rope = spec.rope();
        int size = rope.rotarySize(spec.attentionOf(LayerType.FULL_ATTENTION).headSize());
        if (size == 0 || size % 2 != 0) {
            throw new IllegalArgumentException("key " + PARTIAL_ROTARY_FACTOR + " is " + rope.rotaryFraction()
                    + ": it selects " + size + " elements of a head, and a positive even number is expected");
        }
        if (rope.scaling() == RopeSpec.Scaling.LONGROPE
                && (rope.shortFactors().size() != size / 2 || rope.longFactors().size() != size / 2)) {
            throw new IllegalArgumentException("the keys short_factor and long_factor have "
                    + rope.shortFactors().size() + " and " + rope.longFactors().size() + " numbers: " + size / 2
                    + " are expected, one for each rotated pair");
        }
    }

    private static void requireObject(ConfigKeys config, String key) {
        if (config.has(key) && !config.get(key).isObject()) {
            throw config.invalid(key, "an object with rope_type and its parameters is expected");
        }
    }

    private static String typeKey(ConfigKeys keys) {
        return keys.has(TYPE) ? TYPE : "type";
    }

    private static RopeSpec.Scaling scaling(ConfigKeys keys, Set<RopeSpec.Scaling> supported) {
        String type = keys.text(typeKey(keys), "default");
        return supported.stream()
                .filter(known -> known.key().equals(type))
                .findFirst()
                .orElseThrow(() -> keys.invalid(typeKey(keys), supported(supported)));
    }

    private static String supported(Set<RopeSpec.Scaling> types) {
        return "the supported types are "
                + types.stream().map(RopeSpec.Scaling::key).collect(Collectors.joining(", "));
    }

    private static RopeSpec scaled(ConfigKeys keys, RopeSpec.Scaling scaling, double theta, int maxPositions) {
        return switch (scaling) {
            case NONE -> RopeSpec.unscaled(theta);
            case LINEAR -> RopeSpec.linear(theta, required(keys, FACTOR, scaling));
            case LLAMA3 -> llama3(keys, theta, maxPositions);
            case YARN -> yarn(keys, theta, maxPositions);
            case LONGROPE -> longRope(keys, theta, maxPositions);
            case PROPORTIONAL -> new RopeSpec(theta, scaling, keys.positive(FACTOR, 1), 0, 0, 0, 1, false);
        };
    }

    private static RopeSpec longRope(ConfigKeys keys, double theta, int maxPositions) {
        int original = originalPositions(keys, maxPositions);
        if (original < 2) {
            throw keys.invalid(ORIGINAL_MAX_POSITIONS, original, "LongRoPE needs at least 2");
        }
        double factor = keys.positive(FACTOR, (double) maxPositions / original);
        return new RopeSpec(
                theta,
                RopeSpec.Scaling.LONGROPE,
                factor,
                original,
                0,
                0,
                keys.positive(ATTENTION_FACTOR, longRopeAttentionFactor(factor, original)),
                false,
                1,
                divisors(keys, "short_factor"),
                divisors(keys, "long_factor"));
    }

    private static double longRopeAttentionFactor(double factor, int originalPositions) {
        return factor <= 1 ? 1 : StrictMath.sqrt(1 + StrictMath.log(factor) / StrictMath.log(originalPositions));
    }

    private static List<Double> divisors(ConfigKeys keys, String key) {
        List<Double> divisors = keys.require(key, "rope_type longrope needs it").numbers(key);
        if (!divisors.stream().allMatch(divisor -> divisor > 0 && Double.isFinite(divisor))) {
            throw keys.invalid(key, "positive numbers are expected");
        }
        return divisors;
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
        double factor = keys.positive(FACTOR, (double) maxPositions / originalMaxPositions);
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
                keys.number("beta_slow", 0) == 0 ? 1 : keys.positive("beta_slow", 0),
                keys.number("beta_fast", 0) == 0 ? 32 : keys.positive("beta_fast", 0),
                keys.positive(ATTENTION_FACTOR, attentionFactor),
                keys.bool("truncate", true));
    }

    /** As {@code get_mscale} in transformers. */
    private static double yarnMscale(double factor, double weight) {
        return factor <= 1 ? 1 : 0.1 * weight * StrictMath.log(factor) + 1;
    }

    private static int originalPositions(ConfigKeys keys, int maxPositions) {
        keys.positive(ORIGINAL_MAX_POSITIONS, 1);
        return keys.integer(ORIGINAL_MAX_POSITIONS, maxPositions);
    }

    private static double required(ConfigKeys keys, String key, RopeSpec.Scaling scaling) {
        return keys.require(key, "rope_type " + scaling.key() + " needs it").positive(key, 0);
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
            config.set(SCALING, JSON.valueToTree(rope.scalingConfig()));
        }
        if (rope.scaling() == RopeSpec.Scaling.PROPORTIONAL) {
            config.withObjectProperty(SCALING).put(PARTIAL_ROTARY_FACTOR, rope.rotaryFraction());
        }
    }

    /** Writes the transformers 5 format, and returns the object with the settings. */
    static ObjectNode writeParameters(RopeSpec rope, ObjectNode config) {
        ObjectNode settings = parameters(rope);
        config.set(PARAMETERS, settings);
        return settings;
    }

    /** Writes what {@link #readOf} reads. */
    static void writeByLayerType(ModelSpec spec, ObjectNode config) {
        ObjectNode all = config.putObject(PARAMETERS);
        all.set(LayerType.FULL_ATTENTION.key(), parameters(spec.rope()));
        all.set(
                LayerType.SLIDING_ATTENTION.key(),
                parameters(Objects.requireNonNull(spec.blocks().slidingRope())));
    }

    private static ObjectNode parameters(RopeSpec rope) {
        ObjectNode settings = JSON.valueToTree(rope.scalingConfig());
        settings.put(TYPE, rope.scaling().key()).put(THETA, rope.theta());
        if (rope.scaling() == RopeSpec.Scaling.PROPORTIONAL && rope.factor() == 1) {
            // transformers warns about this key, although it applies it.
            settings.remove(FACTOR);
        }
        return rope.rotaryFraction() == 1 ? settings : settings.put(PARTIAL_ROTARY_FACTOR, rope.rotaryFraction());
    }

    /**
     * Writes what {@link #readLongRope} reads. transformers 4 accepts only the type and the two lists in
     * {@code rope_scaling}, so values that follow from other keys are left out.
     */
    static void writeLongRope(ModelSpec spec, ObjectNode config) {
        RopeSpec rope = spec.rope();
        boolean scales = rope.scaling() == RopeSpec.Scaling.LONGROPE;
        config.put(THETA, rope.theta())
                .put(PARTIAL_ROTARY_FACTOR, rope.rotaryFraction())
                .put(ORIGINAL_MAX_POSITIONS, scales ? rope.originalPositions() : spec.maxPositionEmbeddings());
        if (!scales) {
            return;
        }
        ObjectNode settings =
                config.putObject(SCALING).put("type", rope.scaling().key());
        rope.shortFactors().forEach(settings.putArray("short_factor")::add);
        rope.longFactors().forEach(settings.putArray("long_factor")::add);
        if (rope.factor() != (double) spec.maxPositionEmbeddings() / rope.originalPositions()) {
            settings.put(FACTOR, rope.factor());
        }
        if (rope.attentionFactor() != longRopeAttentionFactor(rope.factor(), rope.originalPositions())) {
            settings.put(ATTENTION_FACTOR, rope.attentionFactor());
        }
    }
}
