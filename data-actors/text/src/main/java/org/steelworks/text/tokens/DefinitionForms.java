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
    private static final List<String> PARTS =
            List.of("added_tokens", "normalizer", "pre_tokenizer", "decoder", "model");

    private static final List<String> ADDED =
            List.of("id", "content", "single_word", "lstrip", "rstrip", "normalized", "special");
    private static final List<String> AFFIXES = List.of("continuing_subword_prefix", "end_of_word_suffix");
    private static final List<String> OF_PAIRS =
            List.of("type", "dropout", "unk_token", "fuse_unk", "byte_fallback", "ignore_merges", "vocab", "merges");

    /** A key that older library versions omit, with its default value. */
    private record Young(String key, boolean granted) {}

    private static final List<Young> YOUNG =
            List.of(new Young("ignore_merges", false), new Young("byte_fallback", false), new Young("use_regex", true));

    private DefinitionForms() {}

    /**
     * The canonical form. It is the same for all serializations of a tokenizer, except that an affix may be null or
     * empty.
     */
    static ObjectNode full(ObjectNode definition) {
        ObjectNode full = written(definition);
        List<JsonNode> added = new ArrayList<>();
        full.path("added_tokens").forEach(added::add);
        added.sort(Comparator.comparingInt(token -> token.path("id").asInt()));
        full.putArray("added_tokens").addAll(added);
        for (JsonNode step : full.findParents("trim_offsets")) {
            // Offsets are never used.
            ((ObjectNode) step).put("trim_offsets", true);
        }
        for (JsonNode step : full.path("decoder").findParents("add_prefix_space")) {
            // These options have no effect in a decoder.
            ((ObjectNode) step).put("add_prefix_space", true).put("use_regex", true);
        }
        return full;
    }

    /** The canonical form, followed by every form that a stored digest may be based on. */
    static Set<ObjectNode> all(ObjectNode definition) {
        Set<ObjectNode> forms = new LinkedHashSet<>();
        ObjectNode full = full(definition);
        forms.add(full);
        forms.add(definition);
        forms.add(withAffixes(full, JsonNodeFactory.instance.nullNode()));
        forms.add(withAffixes(full, JsonNodeFactory.instance.textNode("")));
        for (int left = 0; left < 1 << YOUNG.size(); left++) {
            ObjectNode form = written(definition);
            for (int i = 0; i < YOUNG.size(); i++) {
                if ((left >> i & 1) == 1) {
                    leaveOut(form, YOUNG.get(i));
                }
            }
            forms.add(form);
        }
        return forms;
    }

    /** Returns a copy with all defaults made explicit and all unused keys removed. */
    private static ObjectNode written(ObjectNode definition) {
        ObjectNode written = definition.deepCopy().retain(PARTS);
        for (String step : List.of("normalizer", "pre_tokenizer", "decoder")) {
            if (!written.has(step)) {
                written.putNull(step);
            }
            writeStep(written.path(step));
        }
        for (JsonNode token : written.path("added_tokens")) {
            if (token instanceof ObjectNode object) {
                object.retain(ADDED);
            }
        }
        if (written.path("model") instanceof ObjectNode model) {
            writeModel(model);
        }
        return written;
    }

    private static void writeModel(ObjectNode model) {
        String type = model.path("type").asText();
        if (type.equals("BPE")) {
            List<String> known = new ArrayList<>(OF_PAIRS);
            known.addAll(AFFIXES);
            model.retain(known);
            for (String key : List.of("dropout", "unk_token", AFFIXES.get(0), AFFIXES.get(1))) {
                if (!model.has(key)) {
                    model.putNull(key);
                }
            }
            grant(model, "fuse_unk", false);
            grant(model, "ignore_merges", false);
        }
        if (type.equals("BPE") || type.equals("Unigram")) {
            grant(model, "byte_fallback", false);
        }
    }

    private static void writeStep(JsonNode step) {
        if (step instanceof ObjectNode object) {
            String type = object.path("type").asText();
            if (type.equals("ByteLevel") && object.has("trim_offsets")) {
                object.retain(List.of("type", "add_prefix_space", "trim_offsets", "use_regex"));
                grant(object, "use_regex", true);
            } else if (type.equals("Metaspace")) {
                boolean prepends = object.path("add_prefix_space").asBoolean(true);
                if (!object.has("prepend_scheme")) {
                    object.put("prepend_scheme", prepends ? "always" : "never");
                }
                object.retain(List.of("type", "replacement", "prepend_scheme", "split"));
                grant(object, "split", true);
            }
        }
        step.forEach(DefinitionForms::writeStep);
    }

    private static void grant(ObjectNode object, String key, boolean value) {
        if (!object.hasNonNull(key)) {
            object.put(key, value);
        }
    }

    private static void leaveOut(ObjectNode form, Young young) {
        for (JsonNode holder : form.findParents(young.key())) {
            if (holder.path(young.key()).asBoolean() == young.granted()) {
                ((ObjectNode) holder).remove(young.key());
            }
        }
    }

    private static ObjectNode withAffixes(ObjectNode full, JsonNode none) {
        ObjectNode form = full.deepCopy();
        if (form.path("model") instanceof ObjectNode model) {
            for (String affix : AFFIXES) {
                JsonNode value = model.path(affix);
                if (value.isNull() || (value.isTextual() && value.textValue().isEmpty())) {
                    model.set(affix, none);
                }
            }
        }
        return form;
    }
}
