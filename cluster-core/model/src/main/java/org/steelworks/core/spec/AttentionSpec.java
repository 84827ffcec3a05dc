package org.steelworks.core.spec;

/**
 * The attention configuration.
 *
 * @param heads the number of query heads
 * @param kvHeads the number of key/value heads, which must divide {@code heads}
 * @param headSize {@code head_dim}. Multiplied by the number of heads, it may differ from the hidden size
 * @param bias which projections have a bias
 * @param qkNorm whether RMSNorm is applied to each query and key head before RoPE
 * @param window the {@code sliding_window} of the layers that have one, or 0
 */
public record AttentionSpec(int heads, int kvHeads, int headSize, Bias bias, boolean qkNorm, int window) {
    /** Which projections have a bias. */
    public enum Bias implements Keyed {
        NONE,
        /** Query, key and value, as in Qwen2. */
        QKV,
        /** Query, key, value and {@code o_proj}, as with Llama's {@code attention_bias}. */
        ALL
    }

    public AttentionSpec {
        ModelSpec.requirePositive("num_attention_heads", heads);
        ModelSpec.requirePositive("num_key_value_heads", kvHeads);
        ModelSpec.requirePositive("head_dim", headSize);
        if (headSize % 2 != 0) {
            throw new IllegalArgumentException(
                    "head size " + headSize
                            + " (head_dim, or hidden_size / num_attention_heads) must be even: the rotary embedding rotates pairs");
        }
        if (heads % kvHeads != 0) {
            throw new IllegalArgumentException(
                    "num_attention_heads " + heads + " must be a multiple of num_key_value_heads " + kvHeads);
        }
        if (window < 0) {
            throw new IllegalArgumentException("sliding_window is " + window + ", must be at least 1");
        }
    }

    AttentionSpec withHeadSize(int size) {
        return new AttentionSpec(heads, kvHeads, size, bias, qkNorm, window);
    }

    /** Width of all query heads. */
    public long queryWidth() {
        return (long) heads * headSize;
    }

    /** Width of all key heads, and of all value heads. */
    public long kvWidth() {
        return (long) kvHeads * headSize;
    }
}
