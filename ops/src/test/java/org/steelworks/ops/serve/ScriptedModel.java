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
import java.util.List;
import java.util.Set;
import org.steelworks.checkpoint.format.ElementType;
import org.steelworks.checkpoint.format.SafetensorsHeader;
import org.steelworks.core.tensor.Shape;
import org.steelworks.ops.cli.TinyModel;

/**
 * Writes a Llama model that gives the same answer to every prompt. Its layer's weights are zero, so each token depends
 * only on the previous one. The embedding encodes a token's position in the answer, and the head maps that position to
 * the next token.
 */
public final class ScriptedModel {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int WIDTH = 64;
    private static final int END = 261;
    private static final int FIRST_PIECE = END + 1;

    private ScriptedModel() {}

    /**
     * Writes the model and its tokenizer.
     *
     * @param special the output tokens to register as special tokens
     * @param pieces the tokens to generate, which must be distinct and have several characters each
     */
    public static Path write(Path folder, String template, Set<String> special, List<String> pieces)
            throws IOException {
        TinyModel.write(folder);
        Path file = folder.resolve("tokenizer_config.json");
        ObjectNode tokenizer = ((ObjectNode) JSON.readTree(file.toFile())).put("chat_template", template);
        for (int i = 0; i < pieces.size(); i++) {
            tokenizer
                    .withObjectProperty("added_tokens_decoder")
                    .putObject(Integer.toString(FIRST_PIECE + i))
                    .put("content", pieces.get(i))
                    .put("special", special.contains(pieces.get(i)));
        }
        JSON.writeValue(file.toFile(), tokenizer);
        int size = FIRST_PIECE + pieces.size();
        JSON.writeValue(
                folder.resolve("config.json").toFile(),
                JSON.createObjectNode()
                        .put("model_type", "llama")
                        .put("vocab_size", size)
                        .put("hidden_size", WIDTH)
                        .put("intermediate_size", WIDTH)
                        .put("num_hidden_layers", 1)
                        .put("num_attention_heads", 2)
                        .put("max_position_embeddings", 2048)
                        .put("tie_word_embeddings", false)
                        .put("eos_token_id", END));
        writeWeights(folder.resolve("model.safetensors"), size);
        return folder;
    }

    private static void writeWeights(Path file, int size) throws IOException {
        List<SafetensorsHeader.TensorSpec> tensors = new ArrayList<>(List.of(
                tensor("model.embed_tokens", Shape.of(size, WIDTH)),
                tensor("lm_head", Shape.of(size, WIDTH)),
                tensor("model.norm", Shape.of(WIDTH)),
                tensor("model.layers.0.input_layernorm", Shape.of(WIDTH)),
                tensor("model.layers.0.post_attention_layernorm", Shape.of(WIDTH))));
        for (String name :
                List.of("self_attn.q", "self_attn.k", "self_attn.v", "self_attn.o", "mlp.gate", "mlp.up", "mlp.down")) {
            tensors.add(tensor("model.layers.0." + name + "_proj", Shape.of(WIDTH, WIDTH)));
        }
        SafetensorsHeader header = SafetensorsHeader.inOrder(tensors);
        ByteBuffer data = ByteBuffer.allocate((int) (header.fileBytes() - header.dataStart()))
                .order(ByteOrder.LITTLE_ENDIAN);
        for (int id = 0; id < size; id++) {
            int position = Math.max(0, id - END);
            int next = FIRST_PIECE + position < size ? FIRST_PIECE + position : END;
            data.asFloatBuffer()
                    .put(id * WIDTH + position, 1)
                    .put((size + next) * WIDTH + position, 8)
                    .put(2 * size * WIDTH + position, 1);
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
