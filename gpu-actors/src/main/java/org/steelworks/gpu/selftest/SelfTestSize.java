package org.steelworks.gpu.selftest;

import java.util.List;
import java.util.function.UnaryOperator;
import org.steelworks.core.model.LayerSamples;
import org.steelworks.core.model.ParameterPiece;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.plan.DevicePlan;

/**
 * Chooses the sizes at which a {@link RealMicroBatch} is compared with fp32. They follow from the run alone, and not from
 * a machine's free memory or speed, so that all workers compute the same test. Pure.
 */
final class SelfTestSize {
    /** A CPU computes at most so many tokens, so that the test takes far less time than a micro-batch. */
    private static final int CPU_TOKENS = 192;

    /** A smaller micro-batch has no room for the examples of {@link SelfTestRows}. */
    private static final int MIN_TOKENS = 96;

    /** A cut vocabulary keeps its remainder by this number, and with it the partial blocks of its products. */
    private static final int VOCABULARY_STEP = 512;

    /** What the test may need beyond the run. It keeps the shapes of tiny runs, and is a tenth of an idle worker. */
    static final long SPARE_BYTES = 27L << 20;

    /**
     * The norms' epsilon in a model with the delta rule, times the size of a key. The result for an example's first token
     * can be nearly zero, and the model's own epsilon would amplify the rounding errors there.
     */
    private static final double DELTA_RULE_EPS = 0.1;

    /** Random logits have a deviation of about 1. A cap of 30 would leave them as they are, and hide its own faults. */
    static final double LOGIT_CAP = 2;

    private SelfTestSize() {}

    static ModelSpec oneOfEachType(ModelSpec model) {
        ModelSpec sample = forRandomWeights(LayerSamples.oneOfEachType(model));
        return model.blocks().deltaRule() == null
                ? sample
                : sample.toBuilder()
                        .rmsNormEps(DELTA_RULE_EPS / model.blocks().deltaRule().keySize())
                        .build();
    }

    /** Replaces the factors that suit only trained weights. */
    static ModelSpec forRandomWeights(ModelSpec model) {
        ModelSpec moderate = withModerateScores(model);
        return model.blocks().logitCap() <= LOGIT_CAP
                ? moderate
                : moderate.toBuilder()
                        .blocks(moderate.blocks().toBuilder()
                                .logitCap(LOGIT_CAP)
                                .build())
                        .build();
    }

    /**
     * Gemma 4 does not scale its attention scores, and has learned small gains for its keys instead. With gains near 1,
     * each query would see one key, and rounding would decide which.
     */
    private static ModelSpec withModerateScores(ModelSpec model) {
        double usual =
                1 / StrictMath.sqrt(model.attentionOf(LayerType.FULL_ATTENTION).headSize());
        BlockSpec.Multipliers given = model.blocks().multipliers();
        if (model.blocks().fullHeadSize() == 0 || given.attention() <= usual) {
            return model;
        }
        BlockSpec.Multipliers moderate =
                new BlockSpec.Multipliers(given.embedding(), given.residual(), usual, given.logitDivisor());
        return model.toBuilder()
                .blocks(model.blocks().toBuilder().multipliers(moderate).build())
                .build();
    }

    /** Returns the largest form of the micro-batch whose reference fits into the memory that the run is planned for. */
    static RealMicroBatch compared(RealMicroBatch batch, TrainSpec.Device device) {
        long budget = budget(batch, device);
        RealMicroBatch size = batch;
        if (device == TrainSpec.Device.CPU) {
            // A real head would take most of a CPU's time.
            size = withTokens(withCutVocabulary(batch), CPU_TOKENS);
        } else if (referenceBytes(halved(halved(batch)), device) > budget) {
            size = withCutVocabulary(batch);
        }
        while (referenceBytes(size, device) > budget && size.rows() * size.length() > MIN_TOKENS) {
            size = halved(size);
        }
        return size;
    }

    /** Returns the pass on the models of {@link SelfTestCase}, with the run's adapter. A CPU can repeat it for a GPU. */
    static RealMicroBatch scaledDown(RealMicroBatch batch) {
        ModelSpec model = batch.table().spec();
        UnaryOperator<ModelSpec> small = large -> oneOfEachType(SelfTestCase.scaledDown(large, batch.length()));
        return batch.resized(
                ParameterTable.of(small.apply(model).withLora(model.lora())),
                small,
                2,
                SelfTestCase.SEQUENCE_LENGTH / 2);
    }

    /** The run's weights and gradient, and the activations of its layers one at a time. No recipe needs less. */
    static long budget(RealMicroBatch batch, TrainSpec.Device device) {
        return batch.runBytes()
                + plan(batch, batch.table().spec(), batch.precision(), device).activations()
                + SPARE_BYTES;
    }

    static long referenceBytes(RealMicroBatch batch, TrainSpec.Device device) {
        ModelSpec model = batch.table().spec();
        ModelSpec expanded =
                model.hasLora() ? model.withLora(model.lora().withBase(LoraSpec.BaseFormat.UNQUANTIZED)) : model;
        return plan(batch, expanded, TrainSpec.Precision.FP32, device).total();
    }

    static long weightAndGradientBytes(ModelSpec model, TrainSpec.Precision precision) {
        DevicePlan plan =
                DevicePlan.of(ParameterTable.of(model), train(1, precision).build(), 1, 1, null, 1, 0);
        return plan.weights() + plan.gradients();
    }

    private static DevicePlan plan(
            RealMicroBatch batch, ModelSpec model, TrainSpec.Precision precision, TrainSpec.Device device) {
        TrainSpec train = train(batch.rows(), precision)
                .device(device)
                .recomputeLayers(model.layers() - 1)
                .loss(new TrainSpec.Loss(
                        TrainSpec.Loss.Normalize.TOKEN, 0, 0, 1, batch.distill().orElse(null)))
                .build();
        int chunkRows = SteelDecoder.headChunkRows(model.vocabSize(), device, batch.arithmetic());
        return DevicePlan.of(ParameterTable.of(model), train, 1, batch.length(), null, chunkRows, 0);
    }

    /** The plan does not depend on the optimizer's settings. */
    private static TrainSpec.Builder train(int rows, TrainSpec.Precision precision) {
        return TrainSpec.builder()
                .steps(1)
                .globalBatch(rows)
                .microBatch(rows)
                .optimizer(new TrainSpec.Optimizer(0, 0, 0, 1, 0, List.of(), 1))
                .precision(precision);
    }

    /** A head that is split into blocks stays split, and a small last block keeps its rows. */
    private static RealMicroBatch withCutVocabulary(RealMicroBatch batch) {
        ModelSpec model = batch.table().spec();
        List<ParameterPiece> blocks = batch.table().base().pieces().stream()
                .filter(piece -> piece.parameter().vector() == 0)
                .toList();
        int lastRows = cut((int) (blocks.get(blocks.size() - 1).length() / model.hiddenSize()));
        int otherRows = 4 * VOCABULARY_STEP;
        ParameterTable table = blocks.size() == 1
                ? ParameterTable.of(withVocabulary(model, lastRows))
                : ParameterTable.of(withVocabulary(model, otherRows + lastRows), (long) otherRows * model.hiddenSize());
        return batch.resized(
                table, teacher -> withVocabulary(teacher, cut(teacher.vocabSize())), batch.rows(), batch.length());
    }

    private static int cut(int rows) {
        return Math.min(rows, VOCABULARY_STEP + rows % VOCABULARY_STEP);
    }

    private static ModelSpec withVocabulary(ModelSpec model, int vocabSize) {
        return LayerSamples.oneOfEachType(model.withSize(model.layers(), vocabSize));
    }

    private static RealMicroBatch halved(RealMicroBatch batch) {
        return withTokens(batch, Math.max(MIN_TOKENS, batch.rows() * batch.length() / 2));
    }

    /** Removes rows first. Shorter rows still exceed a window that the run's rows exceed. */
    private static RealMicroBatch withTokens(RealMicroBatch batch, int tokens) {
        int rows = Math.max(1, Math.min(batch.rows(), tokens / batch.length()));
        if (batch.length() <= tokens) {
            return batch.resized(batch.table(), teacher -> teacher, rows, batch.length());
        }
        UnaryOperator<ModelSpec> narrowed = model -> {
            int window = model.attention().window();
            return window >= batch.length()
                    ? model
                    : model.toBuilder().window(Math.min(window, tokens / 3)).build();
        };
        return batch.resized(batch.table().withSpec(narrowed.apply(batch.table().spec())), narrowed, rows, tokens);
    }
}
