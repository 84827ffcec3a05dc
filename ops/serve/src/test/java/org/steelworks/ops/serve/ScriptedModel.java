package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.steelworks.checkpoint.format.ElementType;
import org.steelworks.checkpoint.format.SafetensorsHeader;
import org.steelworks.core.tensor.Shape;
import org.steelworks.ops.testkit.TinyModel;

/**
 * Writes a Llama model that gives the same answer to every prompt. Its layer's weights are zero, so each token depends
 * only on the previous one. The embedding encodes a token's position in the answer, and the head maps that position to
 * the next token.
 */
public final class ScriptedModel {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int HIDDEN_SIZE = 64;
    private static final int EOS_TOKEN_ID = 261;
    private static final int FIRST_OUTPUT_TOKEN_ID = EOS_TOKEN_ID + 1;
    private static final Pattern MARKER = Pattern.compile("<\\|[\\w\"]+\\|?>|<\\w+\\|>|\\[\\|\\w+\\|]");

    private ScriptedModel() {}

    /**
     * Writes the model and its tokenizer.
     *
     * @param specialTokens the output tokens to register as special tokens
     * @param outputTokens the tokens to generate, which must be distinct and have several characters each
     */
    public static Path write(Path folder, String template, Set<String> specialTokens, List<String> outputTokens)
            throws IOException {
        TinyModel.write(folder);
        Path file = folder.resolve("tokenizer_config.json");
        ObjectNode tokenizer = ((ObjectNode) JSON.readTree(file.toFile())).put("chat_template", template);
        for (int i = 0; i < outputTokens.size(); i++) {
            tokenizer
                    .withObjectProperty("added_tokens_decoder")
                    .putObject(Integer.toString(FIRST_OUTPUT_TOKEN_ID + i))
                    .put("content", outputTokens.get(i))
                    .put("special", specialTokens.contains(outputTokens.get(i)));
        }
        JSON.writeValue(file.toFile(), tokenizer);
        int vocabSize = FIRST_OUTPUT_TOKEN_ID + outputTokens.size();
        JSON.writeValue(
                folder.resolve("config.json").toFile(),
                JSON.createObjectNode()
                        .put("model_type", "llama")
                        .put("vocab_size", vocabSize)
                        .put("hidden_size", HIDDEN_SIZE)
                        .put("intermediate_size", HIDDEN_SIZE)
                        .put("num_hidden_layers", 1)
                        .put("num_attention_heads", 2)
                        .put("max_position_embeddings", 2048)
                        .put("tie_word_embeddings", false)
                        .put("eos_token_id", EOS_TOKEN_ID));
        writeWeights(folder.resolve("model.safetensors"), vocabSize);
        return folder;
    }

    /**
     * Writes a model with a template from the chat tests' resources, whose markers become special tokens. Those that
     * are no output follow the script's end.
     */
    public static Path writeInFormat(Path folder, String templateFile, List<String> outputTokens) throws IOException {
        String template =
                Files.readString(TinyModel.home().resolve("data-actors/text/src/test/resources/chat/" + templateFile));
        List<String> markers =
                MARKER.matcher(template).results().map(MatchResult::group).toList();
        Set<String> tokens = new LinkedHashSet<>(outputTokens);
        tokens.addAll(markers);
        return write(folder, template, Set.copyOf(markers), List.copyOf(tokens));
    }

    private static void writeWeights(Path file, int vocabSize) throws IOException {
        List<SafetensorsHeader.TensorSpec> tensors = new ArrayList<>(List.of(
                tensor("model.embed_tokens", Shape.of(vocabSize, HIDDEN_SIZE)),
                tensor("lm_head", Shape.of(vocabSize, HIDDEN_SIZE)),
                tensor("model.norm", Shape.of(HIDDEN_SIZE)),
                tensor("model.layers.0.input_layernorm", Shape.of(HIDDEN_SIZE)),
                tensor("model.layers.0.post_attention_layernorm", Shape.of(HIDDEN_SIZE))));
        for (String name :
                List.of("self_attn.q", "self_attn.k", "self_attn.v", "self_attn.o", "mlp.gate", "mlp.up", "mlp.down")) {
            tensors.add(tensor("model.layers.0." + name + "_proj", Shape.of(HIDDEN_SIZE, HIDDEN_SIZE)));
        }
        SafetensorsHeader header = SafetensorsHeader.inOrder(tensors);
        ByteBuffer data = ByteBuffer.allocate((int) (header.fileBytes() - header.dataStart()))
                .order(ByteOrder.LITTLE_ENDIAN);
        for (int id = 0; id < vocabSize; id++) {
            int position = Math.max(0, id - EOS_TOKEN_ID);
            int next = FIRST_OUTPUT_TOKEN_ID + position < vocabSize ? FIRST_OUTPUT_TOKEN_ID + position : EOS_TOKEN_ID;
            data.asFloatBuffer()
                    .put(id * HIDDEN_SIZE + position, 1)
                    .put((vocabSize + next) * HIDDEN_SIZE + position, 8)
                    .put(2 * vocabSize * HIDDEN_SIZE + position, 1);
        }
        try (OutputStream out = Files.newOutputStream(file)) {
            out.write(header.toBytes());
            out.write(data.array());
        }
    }

    private static SafetensorsHeader.TensorSpec tensor(String name, Shape shape) {
        return new SafetensorsHeader.TensorSpec(name + ".weight", ElementType.F32, shape);
    }
}
