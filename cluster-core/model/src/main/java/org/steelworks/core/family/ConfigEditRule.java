package org.steelworks.core.family;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.spec.ModelSpec;

/**
 * Edits the {@code config.json} of a model's source, so that it describes an export. Only the keys whose meaning changed
 * are rewritten. Keys that Steelworks ignores are kept, unless they describe files that an export lacks.
 */
public final class ConfigEditRule {
    private static final String TIED = "tie_word_embeddings";

    /** Keys about the source's location, code or weight files, and the ids that only runs record. */
    private static final List<String> NOT_EXPORTED = List.of(
            "_name_or_path",
            "_commit_hash",
            "_attn_implementation_internal",
            "auto_map",
            "custom_pipelines",
            "quantization_config",
            "transformers_weights",
            "steelworks_tokens");

    /** These keys override each other, so they are rewritten together. */
    private static final List<String> ROPE = List.of(
            RopeConfig.THETA,
            RopeConfig.PARAMETERS,
            RopeConfig.SCALING,
            RopeConfig.PARTIAL_ROTARY_FACTOR,
            RopeConfig.ORIGINAL_MAX_POSITIONS,
            "rope_local_base_freq");

    /** Other names that some sources have for a key. They get the key's new value. */
    private static final Map<String, String> ALIASES =
            Map.of(TIED, "tie_embedding", "norm_eps", "rms_norm_eps", LayerConfig.TYPES, "layers_block_type");

    /** The keys for which transformers derives a value from null. It refuses null for most others. */
    private static final Set<String> DERIVED_FROM_NULL = Set.of("head_dim", "num_key_value_heads");

    private final ModelFamily family;
    private final ModelSpec exported;
    private final ObjectNode written;
    private final ObjectNode config;
    private final ObjectNode text;
    private final boolean wrapped;

    private ConfigEditRule(ObjectNode source, ModelSpec spec) {
        this.family = ModelFamilies.of(spec);
        this.exported =
                family.exportedSpec(spec).toBuilder().recordedIds(-1, List.of()).build();
        this.written = family.write(exported);
        this.config = source.deepCopy();
        this.wrapped = WrapperFamily.of(source).isPresent();
        this.text = wrapped ? config.withObjectProperty(WrapperFamily.TEXT) : config;
    }

    /**
     * Returns the configuration of an export, without the dtype. A multimodal source stays multimodal. A text model's
     * source is ignored if it is of another family.
     *
     * @param source a configuration that {@link ModelFamilies#read} accepts. It is not changed
     * @param keptLayers the source's numbers of the exported layers, or empty if no layer was removed
     */
    public static ObjectNode apply(ObjectNode source, ModelSpec spec, List<Integer> keptLayers) {
        ModelSpec described = ModelFamilies.read(source);
        ConfigEditRule edit = new ConfigEditRule(source, spec);
        if (!edit.wrapped && !ModelFamilies.of(described).equals(edit.family)) {
            return edit.family.exportConfig(spec);
        }
        edit.removeStaleKeys();
        if (!keptLayers.isEmpty()) {
            LayerLists.select(edit.text, described.layers(), keptLayers);
        }
        edit.writeChanges(ModelFamilies.of(described).write(described));
        // An unchanged key may depend on a changed one, as YaRN's defaults do on max_position_embeddings.
        if (!edit.readsBack() || edit.family.needsModellingFile()) {
            edit.writeRope();
            edit.written.properties().stream()
                    .filter(field -> !ROPE.contains(field.getKey()))
                    .filter(field -> !edit.isSameFirstId(field.getKey()))
                    .forEach(field -> edit.write(field.getKey()));
        }
        if (!keptLayers.isEmpty()) {
            LayerLists.removeFalsePeriods(edit.text, edit.exported);
        }
        edit.family.completeExport(edit.exported, edit.text);
        return edit.config;
    }

    private void removeStaleKeys() {
        config.remove(NOT_EXPORTED);
        text.remove(NOT_EXPORTED);
        if (wrapped) {
            // The versions of transformers disagree on which of the two counts.
            config.put(TIED, exported.tied());
            text.put(TIED, exported.tied());
        } else {
            family.writeClass(config);
        }
    }

    /** @param before the source's model in the keys of its family */
    private void writeChanges(ObjectNode before) {
        Set<String> keys = new LinkedHashSet<>();
        written.fieldNames().forEachRemaining(keys::add);
        before.fieldNames().forEachRemaining(keys::add);
        ROPE.forEach(keys::remove);
        for (String key : keys) {
            boolean refusedNull =
                    text.path(key).isNull() && written.hasNonNull(key) && !DERIVED_FROM_NULL.contains(key);
            if (refusedNull || !before.path(key).equals(written.path(key))) {
                write(key);
            }
        }
        if (ROPE.stream().anyMatch(key -> !before.path(key).equals(written.path(key)))) {
            writeRope();
        } else if (text.hasNonNull(RopeConfig.PARAMETERS) && !text.hasNonNull(RopeConfig.SCALING)) {
            // transformers 4 ignores rope_parameters, and would silently use its default RoPE.
            ROPE.stream()
                    .filter(key -> written.has(key) && !text.hasNonNull(key))
                    .forEach(this::write);
        }
    }

    /** Whether the source lists several tokens for a key, and the first is still the model's. */
    private boolean isSameFirstId(String key) {
        return key.endsWith("_token_id") && text.path(key).path(0).equals(written.path(key));
    }

    private void write(String key) {
        JsonNode value = written.get(key);
        if (value == null) {
            text.remove(key);
            return;
        }
        text.set(key, value);
        String alias = ALIASES.get(key);
        if (alias != null && text.has(alias)) {
            text.set(alias, value);
        }
        if (wrapped && config.has(key) && (key.equals("vocab_size") || key.endsWith("_token_id"))) {
            config.set(key, value);
        }
    }

    /** Replaces the RoPE of text. The keys for the positions of images keep their values. */
    private void writeRope() {
        List<Map.Entry<String, JsonNode>> old = new ArrayList<>(
                text.path(text.hasNonNull(RopeConfig.PARAMETERS) ? RopeConfig.PARAMETERS : RopeConfig.SCALING)
                        .properties());
        ROPE.forEach(this::write);
        for (Map.Entry<String, JsonNode> field : old) {
            if (field.getKey().startsWith("mrope_") && text.get(RopeConfig.PARAMETERS) instanceof ObjectNode rope) {
                rope.set(field.getKey(), field.getValue());
            }
        }
    }

    private boolean readsBack() {
        try {
            return ModelFamilies.read(config).equals(exported)
                    && ModelFamilies.ropeConflict(config).isEmpty();
        } catch (IllegalArgumentException inconsistent) {
            return false;
        }
    }
}
