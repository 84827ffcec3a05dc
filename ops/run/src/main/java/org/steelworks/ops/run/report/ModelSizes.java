package org.steelworks.ops.run.report;

import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunSpec;

/** The sizes of a run's model and its teacher. */
public final class ModelSizes {
    private ModelSizes() {}

    /** The longest sequence that both the student and its teacher, if any, can read. */
    public static int contextLength(RunSpec.Training run) {
        int student = run.model().spec().maxPositions();
        return run.train()
                .distill()
                .map(distill -> Math.min(student, distill.teacher().maxPositions()))
                .orElse(student);
    }

    /**
     * Returns the factor on the time of each of the starting student's measurements. With a teacher, there are twice as
     * many, and the teacher repeats them more slowly.
     */
    static double measuringTimeFactor(RunSpec.Training run) {
        return run.train()
                .distill()
                .map(distill -> Math.min(0.5, (double) parameters(run.model().spec()) / parameters(distill.teacher())))
                .orElse(1.0);
    }

    public static long parameters(ModelSpec model) {
        return ParameterTable.of(model.base()).elements();
    }
}
