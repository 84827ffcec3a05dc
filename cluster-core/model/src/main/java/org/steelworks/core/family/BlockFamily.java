package org.steelworks.core.family;

import com.fasterxml.jackson.databind.node.ObjectNode;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.ModelSpec;

/**
 * A family that describes its layers with a {@link BlockSpec}. This class reads and writes the sizes, the token ids and
 * the padding row. A subclass gives its defaults, and adds what differs from Llama.
 */
abstract class BlockFamily extends ModelFamily {
    static final String ATTENTION_BIAS = "attention_bias";
    static final String MLP_BIAS = "mlp_bias";
    private static final String PAD = "pad_token_id";

    /** Llama's sizes, without token ids. */
    private static final Defaults USUAL = new Defaults(32_000, 11_008, 0, 2048, -1, -1);

    private final ObjectNode defaults;

    /** @param defaults a JSON object with those defaults of the transformers config class that are not the usual ones */
    BlockFamily(String modelType, String architecture, String defaults) {
        super(modelType, architecture);
        this.defaults = (ObjectNode) CanonicalJson.read(defaults, modelType);
    }

    /** Returns the keys under the names that all families share. */
    ConfigKeys withSharedNames(ConfigKeys keys) {
        return keys;
    }

    /** Sets the RoPE, and everything in which the family differs from Llama without biases. */
    abstract void describe(ConfigKeys keys, ModelSpec.Builder model, BlockSpec.Builder blocks);

    /** Writes the keys that {@link #describe} reads. */
    abstract void write(ModelSpec spec, ObjectNode config);

    @Override
    final ModelSpec read(ConfigKeys given) {
        ConfigKeys keys = withSharedNames(given.withDefaults(defaults));
        ModelSpec.Builder model = readSizes(keys, USUAL).family(modelType()).attentionBias(AttentionSpec.Bias.NONE);
        BlockSpec.Builder blocks = BlockSpec.builder().paddingRow(paddingRow(keys, given.has(PAD)));
        describe(keys, model, blocks);
        ModelSpec spec = model.blocks(blocks.build()).build();
        RopeConfig.checkSizes(spec);
        return spec;
    }

    @Override
    public final ObjectNode write(ModelSpec spec) {
        int paddingRow = spec.blocks().paddingRow();
        ObjectNode config = writeSizes(spec).put(PAD, paddingRow < 0 ? null : Integer.valueOf(paddingRow));
        write(spec, config);
        return config;
    }

    @Override
    void completeExport(ModelSpec spec, ObjectNode config) {
        // transformers refuses its own default if that is beyond the vocabulary.
        if (!config.has(PAD) && defaults.has(PAD) && spec.blocks().paddingRow() < 0) {
            config.putNull(PAD);
        }
    }

    /** The embedding's {@code padding_idx}. As in PyTorch, a negative id counts from the end. */
    private static int paddingRow(ConfigKeys keys, boolean given) {
        if (keys.isNull(PAD) || !keys.has(PAD)) {
            return -1;
        }
        int vocabSize = keys.integer("vocab_size", USUAL.vocabSize());
        int id = keys.integer(PAD, 0);
        if (id >= -vocabSize && id < vocabSize) {
            return Math.floorMod(id, vocabSize);
        }
        if (given && vocabSize > 0) {
            throw keys.invalid(PAD, "an id below vocab_size " + vocabSize + " or null is expected");
        }
        return -1;
    }

    static AttentionSpec.Bias attentionBias(ConfigKeys keys) {
        return keys.bool(ATTENTION_BIAS, false) ? AttentionSpec.Bias.ALL : AttentionSpec.Bias.NONE;
    }

    static boolean hasAttentionBias(ModelSpec spec) {
        return spec.attention().bias() == AttentionSpec.Bias.ALL;
    }

    static int intermediateSize(ConfigKeys keys) {
        return keys.integer("intermediate_size", USUAL.intermediateSize());
    }
}
