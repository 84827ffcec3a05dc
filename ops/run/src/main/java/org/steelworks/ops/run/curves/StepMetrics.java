package org.steelworks.ops.run.curves;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.checkpoint.ledger.JsonLinesFile;

/**
 * The metrics of one stable step, as stored in {@code metrics.jsonl}.
 *
 * @param step 1-based; step 0 is the validation of the initial weights
 * @param values the line's other numbers by name, in their order; null is NaN
 */
public record StepMetrics(long step, Map<String, Double> values) {
    /** Lines omit these values. */
    private static final Map<String, Double> DEFAULTS = Map.of(MetricNames.DATA_WAIT, 0.0, JsonLinesFile.CHAPTER, 1.0);

    /** For each value that was measured before its step, the metric that it belongs to. */
    static final Map<String, String> MEASURED_BEFORE = Map.of(
            StepMetricsJson.VALIDATION_LOSS_BEFORE, StepMetricsJson.VALIDATION_LOSS,
            StepMetricsJson.VALIDATION_REWARD_BEFORE, StepMetricsJson.VALIDATION_REWARD);

    public StepMetrics {
        values = Collections.unmodifiableMap(new LinkedHashMap<>(values));
    }

    public boolean has(String name) {
        return values.containsKey(name);
    }

    /** Returns a value, or NaN if it is unknown. */
    public double value(String name) {
        Double value = values.get(name);
        return value != null ? value : defaultOf(name);
    }

    /** The value of a metric in a line that omits it, or NaN. */
    static double defaultOf(String name) {
        return DEFAULTS.getOrDefault(name, Double.NaN);
    }

    public long chapter() {
        return (long) value(JsonLinesFile.CHAPTER);
    }

    /** Returns this step, preceded by a separate point for a validation that was measured before it. */
    public List<StepMetrics> byStep() {
        for (Map.Entry<String, String> names : MEASURED_BEFORE.entrySet()) {
            if (has(names.getKey())) {
                Map<String, Double> rest = new LinkedHashMap<>(values);
                Map<String, Double> before = Map.of(names.getValue(), rest.remove(names.getKey()));
                return List.of(new StepMetrics(step - 1, before), new StepMetrics(step, rest));
            }
        }
        return List.of(this);
    }

    /** Returns one metric's values at the steps that have it. */
    public static List<LineChart.Point> series(List<StepMetrics> steps, String name) {
        return (MetricNames.isValidation(name)
                        ? steps.stream().flatMap(step -> step.byStep().stream())
                        : steps.stream())
                .filter(step -> step.has(name) || DEFAULTS.containsKey(name))
                .map(step -> new LineChart.Point(step.step(), step.value(name)))
                .toList();
    }

    /** Returns a metric's last value. Empty if the steps lack the metric, or if that value is not finite. */
    public static Optional<LineChart.Point> last(List<StepMetrics> steps, String name) {
        return series(steps, name).stream()
                .reduce((earlier, later) -> later)
                .filter(point -> Double.isFinite(point.value()));
    }
}
