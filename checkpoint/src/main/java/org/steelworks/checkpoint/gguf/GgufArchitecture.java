package org.steelworks.checkpoint.gguf;

import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RopeSpec;

/** Maps a model to the llama.cpp architecture that computes the same function. Pure. */
public final class GgufArchitecture {

    private static final String LLAMA = "llama";
    private static final int YARN_BETA_FAST = 32;
    private static final int YARN_BETA_SLOW = 1;

    private final ModelSpec spec;
    private final String name;

    private GgufArchitecture(ModelSpec spec, String name) {
        this.spec = spec;
        this.name = name;
    }

    /**
     * Chooses the architecture.
     *
     * @throws FormatException if llama.cpp has none for this model; the message names the setting
     */
    public static GgufArchitecture of(ModelSpec spec) {
        FeedForwardSpec feedForward = spec.feedForward();
        RopeSpec rope = spec.rope();
        AttentionSpec attention = spec.attention();
        boolean llama3 = rope.scaling() == RopeSpec.Scaling.LLAMA3;
        rejectIf(
                feedForward.kind() != FeedForwardKind.RAW,
                "FFN_type " + feedForward.kind().key() + ", a mixture of experts of Steel-LLM");
        rejectIf(
                feedForward.mlp() != MlpKind.RAW,
                "mlp_type " + feedForward.mlp().key());
        if (rope.scaling() == RopeSpec.Scaling.YARN) {
            rejectIf(rope.fastTurns() != YARN_BETA_FAST, "YaRN with a beta_fast other than " + YARN_BETA_FAST);
            rejectIf(rope.slowTurns() != YARN_BETA_SLOW, "YaRN with a beta_slow other than " + YARN_BETA_SLOW);
            rejectIf(!rope.truncate(), "YaRN with truncate set to false");
        }
        if (attention.qkNorm()) {
            rejectIf(attention.bias() != AttentionSpec.Bias.NONE, "Qwen3 with attention_bias");
            rejectIf(llama3, "Qwen3 with rope_type llama3");
            return new GgufArchitecture(spec, "qwen3");
        }
        // llama.cpp's qwen2 architecture supports neither head_dim nor rope_freqs. Its llama architecture supports
        // both, as well as attention biases.
        boolean qwen2 = spec.family().equals(ModelSpec.QWEN2) && !spec.hasCustomHeadDim() && !llama3;
        return new GgufArchitecture(spec, qwen2 ? "qwen2" : LLAMA);
    }

    private static void rejectIf(boolean unsupported, String feature) {
        if (unsupported) {
            throw new FormatException("the model cannot be exported as GGUF because llama.cpp does not support "
                    + feature + ": export it without --format gguf, and run it with steel serve or transformers");
        }
    }

    ModelSpec spec() {
        return spec;
    }

    String name() {
        return name;
    }

    /** Whether RoPE rotates adjacent elements of a head. Transformers pairs the head's two halves instead. */
    boolean rotatesAdjacentPairs() {
        return name.equals(LLAMA);
    }

    void writeMetadata(GgufHeader header) {
        AttentionSpec attention = spec.attention();
        header.putUint32(name + ".vocab_size", spec.vocabSize());
        header.putUint32(name + ".block_count", spec.layers());
        header.putUint32(name + ".context_length", spec.maxPositions());
        header.putUint32(name + ".embedding_length", spec.hiddenSize());
        header.putUint32(name + ".feed_forward_length", spec.feedForward().innerSize());
        header.putUint32(name + ".attention.head_count", attention.heads());
        header.putUint32(name + ".attention.head_count_kv", attention.kvHeads());
        header.putUint32(name + ".attention.key_length", attention.headSize());
        header.putUint32(name + ".attention.value_length", attention.headSize());
        header.putFloat(name + ".attention.layer_norm_rms_epsilon", spec.rmsNormEps());
        header.putUint32(name + ".rope.dimension_count", attention.headSize());
        RopeSpec rope = spec.rope();
        header.putFloat(name + ".rope.freq_base", rope.theta());
        if (rope.scaling() == RopeSpec.Scaling.LINEAR || rope.scaling() == RopeSpec.Scaling.YARN) {
            header.putString(name + ".rope.scaling.type", rope.scaling().key());
            header.putFloat(name + ".rope.scaling.factor", rope.factor());
        }
        if (rope.scaling() == RopeSpec.Scaling.YARN) {
            header.putUint32(name + ".rope.scaling.original_context_length", rope.originalPositions());
            // llama.cpp multiplies this value by YaRN's default attention factor
            double defaultFactor = 1 + 0.1 * StrictMath.log(Math.max(1, rope.factor()));
            header.putFloat(name + ".rope.scaling.attn_factor", rope.attentionFactor() / defaultFactor);
        }
    }

    /** The divisor of each RoPE frequency under Llama 3's scaling; empty for any other scaling. */
    float[] ropeDivisors() {
        RopeSpec rope = spec.rope();
        int headSize = spec.attention().headSize();
        float[] divisors = new float[rope.scaling() == RopeSpec.Scaling.LLAMA3 ? headSize / 2 : 0];
        for (int pair = 0; pair < divisors.length; pair++) {
            double wavelength = 2 * Math.PI * StrictMath.pow(rope.theta(), 2.0 * pair / headSize);
            double rotations = rope.originalPositions() / wavelength;
            double smoothFactor = rotations <= rope.slowTurns()
                    ? 0
                    : Math.min(1, (rotations - rope.slowTurns()) / (rope.fastTurns() - rope.slowTurns()));
            divisors[pair] = (float) (1 / ((1 - smoothFactor) / rope.factor() + smoothFactor));
        }
        return divisors;
    }
}
