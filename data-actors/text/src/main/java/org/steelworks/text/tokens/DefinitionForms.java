package org.steelworks.text.tokens;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Computes equivalent serializations of a tokenizer definition. Versions of Hugging Face tokenizers differ in which
 * default values they write, without any effect on encoding or decoding.
 */
final class DefinitionForms {
    /** The top-level keys that affect encoding and decoding. */
    private static final List<String> TOP_LEVEL_KEYS =
            List.of("added_tokens", "normalizer", "pre_tokenizer", "decoder", "model");

    private static final List<String> ADDED_TOKEN_KEYS =
            List.of("id", "content", "single_word", "lstrip", "rstrip", "normalized", "special");
    private static final List<String> AFFIXES = List.of("continuing_subword_prefix", "end_of_word_suffix");
    private static final List<String> BPE_KEYS =
            List.of("type", "dropout", "unk_token", "fuse_unk", "byte_fallback", "ignore_merges", "vocab", "merges");

    /** A key that older library versions omit, with its default value. */
    private record NewerKey(String key, boolean defaultValue) {}

    private static final List<NewerKey> NEWER_KEYS = List.of(
            new NewerKey("ignore_merges", false),
            new NewerKey("byte_fallback", false),
            new NewerKey("use_regex", true));

    private DefinitionForms() {}

    /**
     * The canonical form. It is the same for all serializations of a tokenizer, except that an affix may be null or
     * empty.
     */
    static ObjectNode canonical(ObjectNode definition) {
        ObjectNode canonical = withDefaults(definition);
        List<JsonNode> added = new ArrayList<>();
        canonical.path("added_tokens").forEach(added::add);
        added.sort(Comparator.comparingInt(token -> token.path("id").asInt()));
        canonical.putArray("added_tokens").addAll(added);
        for (JsonNode step : canonical.findParents("trim_offsets")) {
            // Offsets are never used.
            ((ObjectNode) step).put("trim_offsets", true);
        }
        for (JsonNode step : canonical.path("decoder").findParents("add_prefix_space")) {
            // These options have no effect in a decoder.
            ((ObjectNode) step).put("add_prefix_space", true).put("use_regex", true);
        }
        return canonical;
    }

    /** The canonical form, followed by every form that a stored digest may be based on. */
    static Set<ObjectNode> all(ObjectNode definition) {
        Set<ObjectNode> forms = new LinkedHashSet<>();
        ObjectNode canonical = canonical(definition);
        forms.add(canonical);
        forms.add(definition);
        forms.add(withAffixes(canonical, JsonNodeFactory.instance.nullNode()));
        forms.add(withAffixes(canonical, JsonNodeFactory.instance.textNode("")));
        for (int omitMask = 0; omitMask < 1 << NEWER_KEYS.size(); omitMask++) {
            ObjectNode form = withDefaults(definition);
            for (int i = 0; i < NEWER_KEYS.size(); i++) {
                if ((omitMask >> i & 1) == 1) {
                    omitIfDefault(form, NEWER_KEYS.get(i));
                }
            }
            forms.add(form);
        }
        return forms;
    }

    /** Returns a copy with all defaults made explicit and all unused keys removed. */
    private static ObjectNode withDefaults(ObjectNode definition) {
        ObjectNode withDefaults = definition.deepCopy().retain(TOP_LEVEL_KEYS);
        for (String step : List.of("normalizer", "pre_tokenizer", "decoder")) {
            if (!withDefaults.has(step)) {
                withDefaults.putNull(step);
            }
            fillStepDefaults(withDefaults.path(step));
        }
        for (JsonNode token : withDefaults.path("added_tokens")) {
            if (token instanceof ObjectNode object) {
                object.retain(ADDED_TOKEN_KEYS);
            }
        }
        if (withDefaults.path("model") instanceof ObjectNode model) {
            fillModelDefaults(model);
        }
        return withDefaults;
    }

    private static void fillModelDefaults(ObjectNode model) {
        String type = model.path("type").asText();
        if (type.equals("BPE")) {
            List<String> known = new ArrayList<>(BPE_KEYS);
            known.addAll(AFFIXES);
            model.retain(known);
            for (String key : List.of("dropout", "unk_token", AFFIXES.get(0), AFFIXES.get(1))) {
                if (!model.has(key)) {
                    model.putNull(key);
                }
            }
            setDefault(model, "fuse_unk", false);
            setDefault(model, "ignore_merges", false);
        }
        if (type.equals("BPE") || type.equals("Unigram")) {
            setDefault(model, "byte_fallback", false);
        }
    }

    private static void fillStepDefaults(JsonNode step) {
        if (step instanceof ObjectNode object) {
            String type = object.path("type").asText();
            if (type.equals("ByteLevel") && object.has("trim_offsets")) {
                object.retain(List.of("type", "add_prefix_space", "trim_offsets", "use_regex"));
                setDefault(object, "use_regex", true);
            } else if (type.equals("Metaspace")) {
                boolean prepends = object.path("add_prefix_space").asBoolean(true);
                if (!object.has("prepend_scheme")) {
                    object.put("prepend_scheme", prepends ? "always" : "never");
                }
                object.retain(List.of("type", "replacement", "prepend_scheme", "split"));
                setDefault(object, "split", true);
            }
        }
        step.forEach(DefinitionForms::fillStepDefaults);
    }

    private static void setDefault(ObjectNode object, String key, boolean value) {
        if (!object.hasNonNull(key)) {
            object.put(key, value);
        }
    }

    private static void omitIfDefault(ObjectNode form, NewerKey newerKey) {
        for (JsonNode holder : form.findParents(newerKey.key())) {
            if (holder.path(newerKey.key()).asBoolean() == newerKey.defaultValue()) {
                ((ObjectNode) holder).remove(newerKey.key());
            }
        }
    }

    private static ObjectNode withAffixes(ObjectNode canonical, JsonNode emptyValue) {
        ObjectNode form = canonical.deepCopy();
        if (form.path("model") instanceof ObjectNode model) {
            for (String affix : AFFIXES) {
                JsonNode value = model.path(affix);
                if (value.isNull() || (value.isTextual() && value.textValue().isEmpty())) {
                    model.set(affix, emptyValue);
                }
            }
        }
        return form;
    }
}
