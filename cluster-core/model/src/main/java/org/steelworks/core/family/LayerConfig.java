package org.steelworks.core.family;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.steelworks.core.spec.Keyed;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;

/** Reads and writes the keys of a {@code config.json} that say how each layer mixes positions. */
final class LayerConfig {
    static final String TYPES = "layer_types";
    static final String WINDOW = "sliding_window";

    private LayerConfig() {}

    /** The indices of the layers. */
    static IntStream layers(ConfigKeys keys) {
        return IntStream.range(0, count(keys));
    }

    private static int count(ConfigKeys keys) {
        int layers = keys.integer("num_hidden_layers", 32);
        ModelLimits.checkLayers(layers);
        return layers;
    }

    /**
     * Reads {@code layer_types}.
     *
     * @param pattern the type of a layer if the key is absent
     */
    static List<LayerType> types(ConfigKeys keys, IntFunction<LayerType> pattern, LayerType... supported) {
        if (!keys.has(TYPES)) {
            return layers(keys).mapToObj(pattern).toList();
        }
        JsonNode names = keys.get(TYPES);
        if (!names.isArray() || names.size() != count(keys)) {
            throw keys.invalid(TYPES, "a list with one type for each of the " + count(keys) + " layers is expected");
        }
        return layers(keys).mapToObj(layer -> type(keys, layer, supported)).toList();
    }

    private static LayerType type(ConfigKeys keys, int layer, LayerType[] supported) {
        JsonNode name = keys.get(TYPES).get(layer);
        // "attention" is the older spelling.
        String key = name.asText().equals("attention") ? LayerType.FULL_ATTENTION.key() : name.asText();
        return Keyed.find(LayerType.class, key)
                .filter(List.of(supported)::contains)
                .orElseThrow(() -> keys.invalid(
                        TYPES + "[" + layer + "]",
                        name,
                        "the supported layers of this model_type are "
                                + Arrays.stream(supported).map(Keyed::key).collect(Collectors.joining(", "))));
    }

    /** The pattern in which every {@code period}-th layer has full attention. */
    static IntFunction<LayerType> fullAttentionEvery(int period, LayerType others) {
        return layer -> (layer + 1) % period == 0 ? LayerType.FULL_ATTENTION : others;
    }

    /** Reads {@code sliding_window}. Returns 0 if there is none. */
    static int window(ConfigKeys keys) {
        if (keys.isNull(WINDOW) || !keys.has(WINDOW)) {
            return 0;
        }
        if (keys.integer(WINDOW, 0) < 1) {
            throw keys.invalid(WINDOW, "a positive number or null is expected");
        }
        return keys.integer(WINDOW, 0);
    }

    /** Reads the {@code sliding_window} of a model with these layers. */
    static int window(ConfigKeys keys, List<LayerType> types) {
        int window = window(keys);
        if (window == 0 && types.contains(LayerType.SLIDING_ATTENTION)) {
            throw keys.invalid(WINDOW, "null", "the layers of type sliding_attention need a positive number");
        }
        return window;
    }

    static void writeTypes(ModelSpec spec, ObjectNode config) {
        ArrayNode types = config.putArray(TYPES);
        IntStream.range(0, spec.layers())
                .forEach(layer -> types.add(spec.layerType(layer).key()));
    }

    static void writeWindow(ModelSpec spec, ObjectNode config) {
        int window = spec.attention().window();
        config.put(WINDOW, window == 0 ? null : Integer.valueOf(window));
    }
}
