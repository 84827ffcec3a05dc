package org.steelworks.ops.run.plan;

import java.util.SplittableRandom;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.plan.ThroughputPlan.BenchmarkShape;
import org.steelworks.ops.run.finetune.Workload;

/**
 * The random micro-batch on which {@link ThroughputProbe} trains. Pure.
 *
 * @param examples the packed examples in each row. They have about equal lengths, and all their tokens are trained
 */
record ProbeRows(BenchmarkShape shape, int examples) {
    /** Packs the rows only for the general block on a GPU, whose launches depend on the examples and their length. */
    static ProbeRows of(RunSpec.Training run, Workload workload, BenchmarkShape shape) {
        boolean packs = run.train().device() == TrainSpec.Device.CUDA
                && run.kind().imitatesAnswers()
                && run.model().spec().needsGeneralBlock(shape.length());
        int examples = (int) Math.round(workload.examples() / shape.sequences());
        return new ProbeRows(shape, packs ? Math.max(1, examples) : 1);
    }

    /** Returns null if the rows are plain text, as in pretraining. */
    ObjectiveSpec objective() {
        return examples == 1 ? null : new ObjectiveSpec(shape.length() + 1, new ObjectiveSpec.Sft());
    }

    int[] tokens(int vocabSize, long seed) {
        int rowLength = shape.length() + 1;
        int[] tokens = new SplittableRandom(seed)
                .ints((long) shape.sequences() * rowLength, 0, vocabSize)
                .toArray();
        for (int i = 0; examples > 1 && i < tokens.length; i++) {
            boolean startsExample = (long) i * examples % rowLength < examples;
            int target = MarkedToken.target(tokens[i]);
            tokens[i] = startsExample ? MarkedToken.withExampleStart(target) : target;
        }
        return tokens;
    }
}
