package org.steelworks.checkpoint.gguf;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.tensor.Shape;

/** Gives a model's parameters their GGUF names, types and row order. Weights are read only when a tensor is read. */
final class GgufTensors {

    private static final int CHUNK_ELEMENTS = 1 << 18;
    private static final Pattern PARAMETER_NAME =
            Pattern.compile("(?:model\\.layers\\.(\\d+)\\.)?(.+)(\\.weight|\\.bias)");
    private static final Map<String, String> GGUF_NAMES = Map.ofEntries(
            Map.entry("model.embed_tokens", "token_embd"),
            Map.entry("model.norm", "output_norm"),
            Map.entry("lm_head", "output"),
            Map.entry("input_layernorm", "attn_norm"),
            Map.entry("post_attention_layernorm", "ffn_norm"),
            Map.entry("self_attn.q_proj", "attn_q"),
            Map.entry("self_attn.k_proj", "attn_k"),
            Map.entry("self_attn.v_proj", "attn_v"),
            Map.entry("self_attn.o_proj", "attn_output"),
            Map.entry("self_attn.q_norm", "attn_q_norm"),
            Map.entry("self_attn.k_norm", "attn_k_norm"),
            Map.entry("mlp.gate_proj", "ffn_gate"),
            Map.entry("mlp.up_proj", "ffn_up"),
            Map.entry("mlp.down_proj", "ffn_down"));
    private static final Set<String> ROPE_PROJECTIONS = Set.of("attn_q", "attn_k");

    private GgufTensors() {}

    /**
     * Returns the tensors, sorted by name. Vectors stay in f32. A matrix falls back to f16 if its row length is not a
     * multiple of the type's block size.
     */
    static List<GgufTensor> of(GgufArchitecture architecture, WeightSource weights, GgufType type) {
        List<GgufTensor> tensors = new ArrayList<>();
        for (Parameter parameter : ParameterTable.of(architecture.spec()).parameters()) {
            tensors.add(tensor(architecture, parameter, weights, type));
        }
        float[] divisors = architecture.ropeDivisors();
        if (divisors.length > 0) {
            tensors.add(new GgufTensor(
                    "rope_freqs.weight", Shape.of(divisors.length), GgufType.F32, divisors.length, (first, out) -> {
                        for (float divisor : divisors) {
                            out.putFloat(divisor);
                        }
                    }));
        }
        tensors.sort(Comparator.comparing(GgufTensor::name));
        return tensors;
    }

    private static GgufTensor tensor(
            GgufArchitecture architecture, Parameter parameter, WeightSource weights, GgufType requestedType) {
        Matcher matcher = PARAMETER_NAME.matcher(parameter.name());
        String ggufModule = matcher.matches() ? GGUF_NAMES.get(matcher.group(2)) : null;
        if (ggufModule == null) {
            throw new FormatException("the model cannot be exported as GGUF because llama.cpp has no tensor for "
                    + parameter.name() + ": export it without --format gguf");
        }
        String name = (matcher.group(1) == null ? "" : "blk." + matcher.group(1) + ".") + ggufModule + matcher.group(3);
        Shape shape = parameter.shape();
        int rowLength = shape.rank() == 1 ? 1 : Math.toIntExact(shape.extent(1));
        GgufType type = shape.rank() == 1
                ? GgufType.F32
                : requestedType.supportsRowLength(rowLength) ? requestedType : GgufType.F16;
        GgufTensor.Values values = (first, out) -> weights.read(parameter, first, out);
        if (architecture.rotatesAdjacentPairs() && ROPE_PROJECTIONS.contains(ggufModule)) {
            int headSize = architecture.spec().attention().headSize();
            return new GgufTensor(name, shape, type, headSize * rowLength, interleaved(values, headSize));
        }
        return new GgufTensor(name, shape, type, Math.max(1, CHUNK_ELEMENTS / rowLength) * rowLength, values);
    }

    /**
     * Permutes Q or K rows from the rotate-half RoPE layout to the interleaved layout. Each read covers one attention
     * head.
     */
    private static GgufTensor.Values interleaved(GgufTensor.Values values, int headSize) {
        return (first, out) -> {
            ByteBuffer head = ByteBuffer.allocate(out.remaining()).order(ByteOrder.LITTLE_ENDIAN);
            values.read(first, head);
            int rowBytes = head.capacity() / headSize;
            for (int row = 0; row < headSize; row++) {
                out.put(head.array(), (row / 2 + row % 2 * (headSize / 2)) * rowBytes, rowBytes);
            }
        };
    }
}
