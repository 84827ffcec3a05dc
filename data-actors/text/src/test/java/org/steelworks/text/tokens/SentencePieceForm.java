package org.steelworks.text.tokens;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

/** The forms in which {@code tokenizer.json} files state SentencePiece-like BPE. */
enum SentencePieceForm {
    /** A normalizer replaces spaces, and a Split step looks for them in vain. */
    GEMMA,
    /** A normalizer prepends a space and replaces all, as in Llama 2 and Phi-3. */
    LLAMA2,
    /** A Metaspace step prepends a space to the text, as in Mistral. */
    METASPACE_FIRST,
    METASPACE_ALWAYS,
    METASPACE_NEVER;

    /** A definition with byte tokens, a few characters, no merges, and the added tokens of {@link TinyTokenizer}. */
    ObjectNode definition() {
        ObjectNode definition = TestTokenizerDefinitions.tiny();
        definition.putNull("normalizer").putNull("pre_tokenizer").putNull("post_processor");
        switch (this) {
            case GEMMA -> {
                replace(definition.putObject("normalizer"), " ", "▁");
                ObjectNode split = definition.putObject("pre_tokenizer").put("type", "Split");
                split.put("behavior", "MergedWithPrevious").put("invert", false);
                split.putObject("pattern").put("String", " ");
            }
            case LLAMA2 -> {
                ArrayNode steps = sequence(definition, "normalizer");
                steps.addObject().put("type", "Prepend").put("prepend", "▁");
                replace(steps.addObject(), " ", "▁");
            }
            case METASPACE_FIRST -> metaspace(definition, "first");
            case METASPACE_ALWAYS -> metaspace(definition, "always");
            case METASPACE_NEVER -> metaspace(definition, "never");
        }
        ArrayNode decoders = sequence(definition, "decoder");
        replace(decoders.addObject(), "▁", " ");
        decoders.addObject().put("type", "ByteFallback");
        decoders.addObject().put("type", "Fuse");
        if (this != GEMMA) {
            decoders.addObject()
                    .put("type", "Strip")
                    .put("content", " ")
                    .put("start", 1)
                    .put("stop", 0);
        }
        ObjectNode model = (ObjectNode) definition.path("model");
        model.put("byte_fallback", true).put("fuse_unk", true).put("unk_token", "<unk>");
        model.putArray("merges");
        ObjectNode vocabulary = model.putObject("vocab");
        for (int value = 0; value < 256; value++) {
            vocabulary.put("<0x%02X>".formatted(value), value);
        }
        for (String token : new String[] {"<unk>", "▁", "a", "b", "中", "😀", "<0x+A>", "<0xe4>", " "}) {
            vocabulary.put(token, vocabulary.size());
        }
        TestTokenizerDefinitions.renumberAddedTokens(definition);
        return definition;
    }

    private static ArrayNode sequence(ObjectNode definition, String key) {
        return definition.putObject(key).put("type", "Sequence").putArray(key + "s");
    }

    private static void replace(ObjectNode step, String text, String replacement) {
        step.put("type", "Replace")
                .put("content", replacement)
                .putObject("pattern")
                .put("String", text);
    }

    private static void metaspace(ObjectNode definition, String scheme) {
        ObjectNode step = definition.putObject("pre_tokenizer").put("type", "Metaspace");
        step.put("replacement", "▁").put("prepend_scheme", scheme).put("split", false);
    }
}
