package org.steelworks.checkpoint.gguf;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.family.GgufMapping;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ModuleRole;

/** Chooses the type of each tensor of a file. For {@code q4_k_m}, the choices are those of {@code llama-quantize}. */
final class TensorTypeRule {

    static final String LAYER_EMBEDDINGS = "per_layer_token_embd.weight";
    static final String CONTEXT_PROJECTION = "per_layer_model_proj.weight";
    private static final String EMBEDDING = "token_embd.weight";

    /** llama.cpp takes some architectures with this many layers for a model of 70 billion parameters. */
    private static final int LAYERS_OF_70B = 80;

    /**
     * llama.cpp rounds the input of an f16 matrix to f16. These matrices get products of activations that no norm
     * bounds, which exceed 65,504 in Granite 4.0 350M, for example.
     */
    private static final List<ModuleRole> UNBOUNDED_INPUT =
            List.of(ModuleRole.DOWN, ModuleRole.CONV_OUT, ModuleRole.DELTA_OUT, ModuleRole.LAYER_INPUT_OUT);

    private final GgufMapping mapping;
    private final GgufType fileType;
    private final boolean is70b;
    private final String head;
    /** The names of the matrices that compute attention's values, alone or fused, in the order of the layers. */
    private final List<String> values = new ArrayList<>();

    private final List<String> downProjections = new ArrayList<>();

    /** @param names the names of all tensors of the file, in the order of the layers */
    TensorTypeRule(GgufType fileType, GgufArchitecture architecture, List<String> names) {
        this.mapping = architecture.mapping();
        this.fileType = fileType;
        this.is70b = is70b(architecture.name(), architecture.spec());
        this.head = names.contains("output.weight") ? "output.weight" : EMBEDDING;
        for (String name : names) {
            if (name.endsWith(".attn_v.weight") || name.endsWith(".attn_qkv.weight")) {
                values.add(name);
            } else if (name.endsWith(".ffn_down.weight")) {
                downProjections.add(name);
            }
        }
    }

    private static boolean is70b(String architecture, ModelSpec spec) {
        boolean groupedQueries = spec.attention().kvHeads() != spec.attention().heads();
        return spec.layers() == LAYERS_OF_70B
                && (architecture.equals("qwen2") || (architecture.equals("llama") && groupedQueries));
    }

    /**
     * The type of a matrix. If its rows are not whole blocks of the preferred type, it gets a type with blocks of 32, or
     * else f16. bf16 replaces f16 where the input could overflow.
     */
    TensorType ofMatrix(String name, long rows, long rowLength) {
        if (fileType == GgufType.Q4_K_M && (rows == 1 || name.equals(CONTEXT_PROJECTION))) {
            // ggml takes a single row for a vector, and llama-quantize leaves out the projection
            return TensorType.F32;
        }
        TensorType preferred = fileType == GgufType.Q4_K_M ? mixed(name) : fileType.matrixType();
        TensorType type = preferred.supportsRowLength(rowLength) ? preferred : withSmallBlocks(preferred);
        if (type != TensorType.F16 && type.supportsRowLength(rowLength)) {
            return type;
        }
        boolean mayOverflow =
                UNBOUNDED_INPUT.stream().anyMatch(role -> name.endsWith("." + mapping.name(role) + ".weight"));
        return mayOverflow ? TensorType.BF16 : TensorType.F16;
    }

    private TensorType mixed(String name) {
        boolean likeHead = name.equals(head) || (name.equals(LAYER_EMBEDDINGS) && head.equals(EMBEDDING));
        if (likeHead || isSensitive(name, values) || isSensitive(name, downProjections)) {
            return TensorType.Q6_K;
        }
        return is70b && values.contains(name) ? TensorType.Q5_K : fileType.matrixType();
    }

    /** Of the matrices of one kind, the first and last eighth and every third between them get more bits. */
    private static boolean isSensitive(String name, List<String> kind) {
        int index = kind.indexOf(name);
        int count = kind.size();
        return index >= 0 && (index < count / 8 || index >= 7 * count / 8 || (index - count / 8) % 3 == 2);
    }

    private static TensorType withSmallBlocks(TensorType type) {
        return switch (type) {
            case Q4_K -> TensorType.Q5_0;
            case Q5_K -> TensorType.Q5_1;
            case Q6_K -> TensorType.Q8_0;
            default -> type;
        };
    }
}
