package org.steelworks.core.family;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.steelworks.core.spec.RopeSpec;

/**
 * The rotary embedding as a {@code config.json} states it: {@code rope_theta} and {@code rope_scaling} in transformers 4, or
 * {@code rope_parameters} in transformers 5, there once or once for each type of layer.
 */
final class RopeConfig {
    private static final String THETA = "rope_theta";
    private static final String PARTIAL = "partial_rotary_factor";
    /** A later one overrides an earlier one, as in transformers. */
    private static final List<String> OBJECTS = List.of("rope_parameters", "rope_scaling");

    private RopeConfig() {}

    static RopeSpec read(ConfigKeys config) {
        RopeSpec rope = RopeSpec.unscaled(config.number(THETA, 10_000));
        for (String key : OBJECTS) {
            if (config.has(key) && !config.get(key).isObject()) {
                throw config.bad(key, "an object with rope_type and its parameters is expected");
            }
            if (!config.get(key).isEmpty()) {
                rope = ofAllLayers(config, key, rope.theta());
            }
        }
        return rope;
    }

    private static RopeSpec ofAllLayers(ConfigKeys config, String key, double theta) {
        List<ConfigKeys> objects = ofLayerTypes(config, key);
        RopeSpec first = ofOne(objects.get(0), theta);
        for (ConfigKeys object : objects) {
            RopeSpec own = ofOne(object, theta);
            if (own.theta() != first.theta()) {
                throw object.bad(THETA, own.theta(), "other layers have " + first.theta() + ", and all must agree");
            }
        }
        return first;
    }

    /** The object itself; where it has one for each type of layer, those of the types that the model has. */
    private static List<ConfigKeys> ofLayerTypes(ConfigKeys config, String key) {
        List<ConfigKeys> all = new ArrayList<>();
        List<ConfigKeys> used = new ArrayList<>();
        for (Map.Entry<String, JsonNode> field : config.get(key).properties()) {
            if (field.getValue().isObject()) {
                ConfigKeys object = config.within(key).within(field.getKey());
                all.add(object);
                for (JsonNode type : config.get("layer_types")) {
                    if (type.asText().equals(field.getKey())) {
                        used.add(object);
                    }
                }
            }
        }
        if (all.isEmpty()) {
            return List.of(config.within(key));
        }
        return used.isEmpty() ? all : used;
    }

    private static RopeSpec ofOne(ConfigKeys keys, double theta) {
        String typeKey = keys.has("rope_type") ? "rope_type" : "type";
        if (!keys.text(typeKey, "default").equals("default")) {
            throw keys.bad(typeKey, "the supported type is default");
        }
        for (String scale : List.of("factor", PARTIAL)) {
            if (keys.number(scale, 1) != 1) {
                throw keys.bad(scale, "the supported value is 1");
            }
        }
        return RopeSpec.unscaled(keys.number(THETA, theta));
    }

    static void write(RopeSpec rope, ObjectNode config) {
        config.put(THETA, rope.theta());
    }
}
