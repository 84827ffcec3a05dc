package org.steelworks.text.tokens;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.steelworks.text.Goldens;
import org.steelworks.text.bpe.WordSplit;

/** Builds {@code tokenizer.json} definitions for tests. */
public final class TestTokenizerDefinitions {
    /** The splits of byte-level tokenizers. */
    public static final List<WordSplit> SPLITS = Stream.of(WordSplit.values())
            .filter(split -> split != WordSplit.NONE)
            .toList();

    private TestTokenizerDefinitions() {}

    /** Returns {@link TinyTokenizer} with Qwen2's pre-tokenizer regex and NFC normalization. */
    public static ObjectNode tiny() {
        return tiny(WordSplit.QWEN2);
    }

    /** Returns {@link TinyTokenizer} with the given pre-tokenizer regex. */
    public static ObjectNode tiny(WordSplit split) {
        ObjectNode definition = Goldens.JSON.createObjectNode();
        definition.put("version", "1.0").putNull("truncation").putNull("padding");
        ArrayNode addedTokens = definition.putArray("added_tokens");
        addSpecialToken(addedTokens, TinyTokenizer.PAD, "<|endoftext|>");
        addSpecialToken(addedTokens, TinyTokenizer.START, "<|im_start|>");
        addSpecialToken(addedTokens, TinyTokenizer.EOS, "<|im_end|>");
        definition.putObject("normalizer").put("type", "NFC");
        ArrayNode steps =
                definition.putObject("pre_tokenizer").put("type", "Sequence").putArray("pretokenizers");
        if (split == WordSplit.SMOLLM) {
            steps.addObject().put("type", "Digits").put("individual_digits", true);
        } else {
            ObjectNode splitStep = steps.addObject().put("type", "Split");
            splitStep.putObject("pattern").put("Regex", split.patterns().get(0));
            splitStep.put("behavior", "Isolated").put("invert", false);
        }
        byteLevel(steps.addObject()).put("use_regex", split == WordSplit.SMOLLM);
        byteLevel(definition.putObject("post_processor"));
        byteLevel(definition.putObject("decoder"));
        ObjectNode model = definition.putObject("model");
        model.put("type", "BPE").putNull("dropout").putNull("unk_token");
        model.putNull("continuing_subword_prefix").putNull("end_of_word_suffix");
        model.put("fuse_unk", false).put("byte_fallback", false).put("ignore_merges", false);
        model.set("vocab", TinyTokenizer.vocabulary());
        model.putArray("merges").add("h e").add("l l").add("he ll");
        return definition;
    }

    /** Configures a ByteLevel step, which uses GPT-2's split pattern by default. */
    public static ObjectNode byteLevel(ObjectNode node) {
        return node.put("type", "ByteLevel").put("add_prefix_space", false).put("trim_offsets", true);
    }

    /** Appends a special token. */
    public static ObjectNode addSpecialToken(ArrayNode tokens, int id, String content) {
        ObjectNode token = tokens.addObject().put("id", id).put("content", content);
        token.put("single_word", false).put("lstrip", false).put("rstrip", false);
        return token.put("normalized", false).put("special", true);
    }

    /** Numbers the added tokens as the library does: with the vocabulary's ID if there is one, or else consecutively. */
    static void renumberAddedTokens(ObjectNode definition) {
        int next = definition.at("/model/vocab").size();
        for (var token : definition.path("added_tokens")) {
            int existingId = definition
                    .at("/model/vocab")
                    .path(token.path("content").asText())
                    .asInt(-1);
            ((ObjectNode) token).put("id", existingId >= 0 ? existingId : next++);
        }
    }

    /** The tokenizer of the quickstart. */
    public static ObjectNode quickstart() throws IOException {
        try (InputStream in =
                TestTokenizerDefinitions.class.getResourceAsStream("/quickstart/tokenizer/tokenizer.json")) {
            return (ObjectNode) Goldens.JSON.readTree(in);
        }
    }

    /** The Pythia tokenizer, which one preprocessing operator uses to count tokens. */
    public static ObjectNode pythia() throws IOException {
        try (InputStream in =
                TestTokenizerDefinitions.class.getResourceAsStream("/tokenizers/pythia/tokenizer.json.gz")) {
            return (ObjectNode) Goldens.JSON.readTree(new GZIPInputStream(in));
        }
    }

    /** Writes a definition where {@link Tokenizer#open} finds it. */
    public static Path write(ObjectNode definition, Path folder) throws IOException {
        Files.createDirectories(folder);
        Goldens.JSON.writeValue(folder.resolve("tokenizer.json").toFile(), definition);
        return folder;
    }

    /** Writes {@link #tiny()} with a post-processor that begins each prompt with this token. */
    public static Path writeWithBos(int bos, Path folder) throws IOException {
        return write(withBos(tiny(), bos), folder);
    }

    /** Gives a definition a post-processor that begins each prompt with this token. */
    public static ObjectNode withBos(ObjectNode definition, int bos) {
        ObjectNode processor = definition.putObject("post_processor").put("type", "TemplateProcessing");
        ArrayNode pieces = processor.putArray("single");
        pieces.addObject().putObject("SpecialToken").put("id", "bos").put("type_id", 0);
        pieces.addObject().putObject("Sequence").put("id", "A").put("type_id", 0);
        processor.set("pair", pieces.deepCopy());
        ObjectNode token =
                processor.putObject("special_tokens").putObject("bos").put("id", "bos");
        token.putArray("ids").add(bos);
        token.putArray("tokens").add("bos");
        return definition;
    }
}
