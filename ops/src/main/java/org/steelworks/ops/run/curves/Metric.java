package org.steelworks.ops.run.curves;

import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/** The curves on which runs are compared. The names are those of {@code metrics.jsonl}. */
public enum Metric {
    LOSS(StepMetrics::loss),
    VALIDATION_LOSS(StepMetrics::validationLoss),
    GRAD_NORM(StepMetrics::gradNorm),
    LR(StepMetrics::lr);

    @SuppressWarnings("ImmutableEnumChecker")
    private final ToDoubleFunction<StepMetrics> value;

    Metric(ToDoubleFunction<StepMetrics> value) {
        this.value = value;
    }

    public String key() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The curve of a run's steps. */
    public LineChart.Curve curve(String title, List<StepMetrics> steps) {
        return new LineChart.Curve(title, this == VALIDATION_LOSS ? StepMetrics.validations(steps) : steps, value);
    }
}
