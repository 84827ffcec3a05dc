package org.steelworks.ops.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.ToIntFunction;

/**
 * A model that predicts from the last token alone. It writes a reasoning block with {@link #REASONING}, a line feed and "y". After a
 * prompt that opens or closes the block, it continues from there.
 */
public final class TinyReasoner {
    /** Longer than the token limit of a one-token exact match. */
    public static final String REASONING = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefgijlm 9";

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int WIDTH = 64;
    private static final int VOCABULARY = 512;
    private static final char END = 261;
    private static final char OPEN = 262;
    private static final char CLOSE = 263;

    private TinyReasoner() {}

    /**
     * @param opens whether the generation prompt opens the block
     * @param special whether the tags are special tokens
     */
    public static Path write(Path folder, boolean opens, boolean special) throws IOException {
        TinyModel.write(folder);
        Files.writeString(
                folder.resolve("chat_template.jinja"),
                "{% for m in messages %}{{ m.role }}:{{ m.content.split('</think>')[-1] }}<|im_end|>{% endfor %}"
                        + "{% if add_generation_prompt %}assistant:" + (opens ? "<think>" : "") + "{% endif %}");
        File file = folder.resolve("tokenizer_config.json").toFile();
        JsonNode config = JSON.readTree(file);
        ObjectNode added = (ObjectNode) config.path("added_tokens_decoder");
        added.putObject(Integer.toString(OPEN)).put("content", "<think>").put("special", special);
        added.putObject(Integer.toString(CLOSE)).put("content", "</think>").put("special", special);
        JSON.writeValue(file, config);
        writeChain(folder.resolve("model.safetensors"), OPEN + REASONING + CLOSE + "\ny" + END);
        return folder;
    }

    /** @param chain token ids as characters; each predicts the next, and any other token predicts the first */
    private static void writeChain(Path file, String chain) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        ByteBuffer weights = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        int data = Long.BYTES + (int) weights.getLong(0);
        JsonNode header = JSON.readTree(Arrays.copyOfRange(bytes, Long.BYTES, data));
        ToIntFunction<String> start = name ->
                data + header.get(name + ".weight").at("/data_offsets/0").asInt();
        Arrays.fill(bytes, data, bytes.length, (byte) 0);
        for (int id = 0; id < VOCABULARY; id++) {
            weights.putFloat(
                    start.applyAsInt("model.embed_tokens") + Float.BYTES * (id * WIDTH + chain.indexOf(id) + 1), 1);
        }
        for (int i = 0; i < chain.length(); i++) {
            weights.putFloat(start.applyAsInt("model.norm") + Float.BYTES * i, 1);
            weights.putFloat(start.applyAsInt("lm_head") + Float.BYTES * (chain.charAt(i) * WIDTH + i), 8);
        }
        Files.write(file, bytes);
    }
}
