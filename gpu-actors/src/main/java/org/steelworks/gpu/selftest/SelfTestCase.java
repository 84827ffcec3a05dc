package org.steelworks.gpu.selftest;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;

/** A self-test case: a small model and the code paths to run on it. */
public record SelfTestCase(
        String name, ParameterTable table, TrainSpec.Precision precision, Set<Pass> passes, Arithmetic arithmetic) {
    SelfTestCase(String name, ParameterTable table, TrainSpec.Precision precision, Set<Pass> passes) {
        this(name, table, precision, passes, Arithmetic.NEWEST);
    }

    /** The code paths that a case can exercise. */
    public enum Pass {
        /** A pretraining forward and backward pass, and validation. */
        TEXT,
        /** SFT: packed and padded rows. */
        EXAMPLES,
        /** DPO and GRPO: a loss with per-token weights. */
        WEIGHTED,
        /** Prefill and decoding with a KV cache. */
        GENERATION,
        /** The log-probabilities that evaluations and the server report. */
        SCORING,
        /** Attention to a shared prompt or prefix. */
        GROUPS
    }

    /**
     * The sequence length. It spans four flash attention blocks of 128 keys, the last one partial, so that the
     * summation order matters.
     */
    static final int SEQUENCE_LENGTH = 392;

    static final int VOCAB_SIZE = 200;

    private static final int HIDDEN_SIZE = 64;
    private static final int LORA_RANK = 8;
    /** Large enough that attention is far from uniform, and that its errors show in the gradients. */
    private static final double INITIALIZER_RANGE = 0.1;
    /** Splits the embedding and the LM head into three blocks, as is done for tensors above 2 GiB. */
    private static final long SPLIT_THRESHOLD_ELEMENTS = VOCAB_SIZE * HIDDEN_SIZE * 3L / 4;

    /**
     * Creates a scaled-down version of a run's model, with the same head size and layer type, and the passes that the
     * run needs. The results are part of a GPU run's fingerprint, so any change here makes stored GPU runs start a new
     * chapter.
     *
     * @param objective null for pretraining
     */
    public static SelfTestCase ofRun(ModelSpec model, TrainSpec.Precision precision, ObjectiveSpec objective) {
        Set<Pass> passes = objective == null
                ? EnumSet.of(Pass.TEXT)
                : switch (objective.kind()) {
                    case DPO -> EnumSet.of(Pass.WEIGHTED);
                    case GRPO -> EnumSet.of(Pass.WEIGHTED, Pass.GENERATION);
                    default -> EnumSet.of(Pass.EXAMPLES);
                };
        return new SelfTestCase(model.family(), ParameterTable.of(scaledDown(model)), precision, passes);
    }

    /** Creates the case of a process that scores DPO's reference model. */
    public static SelfTestCase ofScorer(ModelSpec model, TrainSpec.Precision precision) {
        return new SelfTestCase(
                model.family(),
                ParameterTable.of(scaledDown(model)),
                precision,
                EnumSet.of(Pass.WEIGHTED, Pass.GROUPS));
    }

    /** Adapts a case from {@link #ofRun} to the run's arithmetic version. */
    public SelfTestCase withArithmetic(Arithmetic runArithmetic) {
        Set<Pass> all = EnumSet.copyOf(passes);
        if ((passes.contains(Pass.WEIGHTED) && runArithmetic.sharesPrompts())
                || (passes.contains(Pass.EXAMPLES) && runArithmetic.sharesExamplePrefixes())) {
            all.add(Pass.GROUPS);
        }
        return new SelfTestCase(name, table, precision, all, runArithmetic);
    }

    private static ModelSpec scaledDown(ModelSpec model) {
        AttentionSpec attention = model.attention();
        FeedForwardSpec mlp = model.feedForward();
        int kvHeads = Math.min(2, attention.kvHeads());
        return model.toBuilder()
                .vocabSize(VOCAB_SIZE)
                .hiddenSize(HIDDEN_SIZE)
                .layers(1)
                .maxPositions(SEQUENCE_LENGTH)
                .window(0)
                .lora(
                        model.hasLora()
                                ? new LoraSpec(
                                                LORA_RANK,
                                                LORA_RANK,
                                                model.lora().targets())
                                        .inEveryLayer()
                                : null)
                .initializerRange(INITIALIZER_RANGE)
                .heads(kvHeads * Math.min(2, attention.heads() / attention.kvHeads()), kvHeads)
                .feedForward(new FeedForwardSpec(
                        mlp.kind(),
                        mlp.mlp(),
                        HIDDEN_SIZE,
                        1,
                        Math.min(6, mlp.experts()),
                        Math.min(2, mlp.slotsPerExpert()),
                        mlp.bias()))
                .build();
    }

    /** Every model family and every variant of Steel-LLM, each with all passes. */
    public static List<SelfTestCase> all(TrainSpec.Precision precision) {
        Map<String, ParameterTable> models = new LinkedHashMap<>();
        models.put("qwen2", ParameterTable.of(small(64).build()));
        ModelSpec llama =
                small(64).family("llama").attentionBias(AttentionSpec.Bias.NONE).build();
        models.put(
                "llama, mistral", ParameterTable.of(llama.toBuilder().tied(true).build()));
        models.put("llama, cut embedding", ParameterTable.of(llama, SPLIT_THRESHOLD_ELEMENTS));
        models.put(
                "llama, biases",
                ParameterTable.of(llama.toBuilder()
                        .attentionBias(AttentionSpec.Bias.ALL)
                        .feedForward(FeedForwardSpec.swiGlu(HIDDEN_SIZE, true))
                        .build()));
        models.put(
                "qwen3",
                ParameterTable.of(llama.toBuilder()
                        .family("qwen3")
                        .headSize(128)
                        .qkNorm(true)
                        .build()));
        models.put("llama, LoRA", ParameterTable.of(llama.withLora(LoraSpec.allLinear(llama, LORA_RANK, LORA_RANK))));
        for (FeedForwardKind kind : FeedForwardKind.values()) {
            for (MlpKind mlp : MlpKind.values()) {
                FeedForwardSpec steel =
                        FeedForwardSpec.steel(kind, mlp, HIDDEN_SIZE, 1, kind == FeedForwardKind.RAW ? 1 : 6, 1);
                if (!steel.isSwiGlu()) {
                    models.put(
                            kind.key() + ", " + mlp.key(),
                            ParameterTable.of(
                                    small(56).heads(2, 2).feedForward(steel).build()));
                }
            }
        }
        List<SelfTestCase> cases = new ArrayList<>();
        models.forEach((name, table) -> cases.add(new SelfTestCase(name, table, precision, EnumSet.allOf(Pass.class))));
        return cases;
    }

    private static ModelSpec.Builder small(int headSize) {
        return ModelSpec.builder()
                .vocabSize(VOCAB_SIZE)
                .hiddenSize(HIDDEN_SIZE)
                .layers(1)
                .maxPositions(SEQUENCE_LENGTH)
                .initializerRange(INITIALIZER_RANGE)
                .heads(2, 1)
                .headSize(headSize)
                .feedForward(FeedForwardSpec.swiGlu(HIDDEN_SIZE));
    }
}
