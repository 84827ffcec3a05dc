package org.steelworks.checkpoint.huggingface;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import org.steelworks.core.family.ModelFamilies;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.tensor.DType;

/** {@code config.json} and {@code generation_config.json} of an exported model. */
final class HuggingFaceConfig {
    /** The modelling file for architectures that transformers does not include. */
    static final String MODELLING_FILE = "modeling_steel.py";

    private HuggingFaceConfig() {}

    static ObjectNode config(ModelSpec spec, DType dtype) {
        return putDtype(ModelFamilies.of(spec).exportConfig(spec), dtype);
    }

    static ObjectNode putDtype(ObjectNode config, DType dtype) {
        return config.put("torch_dtype", torchDtypeName(dtype)).put("dtype", torchDtypeName(dtype));
    }

    /**
     * Returns Steel-LLM's generation settings. Qwen2's BOS token is its end-of-text token, so it also serves as an EOS
     * and padding token. The padding id of the shards takes precedence.
     */
    static ObjectNode generationConfig(ModelSpec spec, boolean doSample) {
        ObjectNode generationConfig = JsonNodeFactory.instance.objectNode();
        generationConfig.put("do_sample", doSample);
        if (doSample) {
            generationConfig.put("top_p", 0.8).put("repetition_penalty", 1.1);
        }
        boolean qwen2 = spec.family().equals(ModelSpec.QWEN2);
        if (spec.eosId() >= 0) {
            ArrayNode eosIds = generationConfig.putArray("eos_token_id");
            spec.endIds().forEach(eosIds::add);
            // With another tokenizer than Qwen's, the begin token ends no text.
            boolean bosEndsText = qwen2 && (!spec.hasRecordedIds() || spec.bosId() == spec.padId());
            if (bosEndsText && spec.bosId() >= 0 && !spec.endIds().contains(spec.bosId())) {
                eosIds.add(spec.bosId());
            }
        }
        if (spec.bosId() >= 0) {
            generationConfig.put("bos_token_id", spec.bosId());
            if (qwen2) {
                generationConfig.put("pad_token_id", spec.bosId());
            }
        }
        return spec.hasRecordedIds() ? generationConfig.put("pad_token_id", spec.padId()) : generationConfig;
    }

    static String torchDtypeName(DType dtype) {
        return switch (dtype) {
            case F32 -> "float32";
            case BF16 -> "bfloat16";
            case F64, I64, I32 ->
                throw new IllegalArgumentException("a model is exported as float32 or bfloat16, not as " + dtype);
        };
    }
}
