package org.steelworks.ops.cli.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.steelworks.core.halving.HalvingSchedule;
import org.steelworks.core.halving.SweepPoint;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.run.history.Ranking;
import org.steelworks.ops.run.history.RecipeColumns;

/**
 * What {@code --halving} makes of a grid.
 *
 * @param settings the number of each point's setting
 * @param steps the steps that all points have, or 0 if they differ or depend on the examples
 */
record HalvingPlan(HalvingSchedule schedule, List<Integer> settings, long steps) {
    static HalvingPlan of(int factor, List<Sweep.Point> points) {
        if (factor < 2) {
            throw refusal(factor + " would keep no fewer points: give 2 or more");
        }
        List<Map<String, String>> distinct = new ArrayList<>();
        List<Integer> settings = new ArrayList<>();
        for (Sweep.Point point : points) {
            if (!point.recipe().spec().kind().trains()
                    || !point.recipe().training().validates()) {
                throw refusal("ranks training runs by their validation, and the point " + point.label()
                        + " has none: set data.validation in a training recipe, and keep train.validate_every above 0");
            }
            Map<String, String> setting = RecipeColumns.valuesOf(point.recipe().resolvedYaml());
            setting.keySet().removeIf(key -> !Ranking.isSettingKey(key));
            if (!distinct.contains(setting)) {
                distinct.add(setting);
            }
            settings.add(distinct.indexOf(setting));
        }
        if (distinct.size() < 2) {
            throw refusal(
                    "has only one setting to judge, because seeds are judged together: also sweep a key such as train.optimizer.lr");
        }
        List<Long> steps = points.stream()
                .map(point -> point.recipe().training().train().steps())
                .distinct()
                .toList();
        return new HalvingPlan(
                new HalvingSchedule(factor, distinct.size()), settings, steps.size() == 1 ? steps.get(0) : 0);
    }

    private static CommandFailure refusal(String problem) {
        return new CommandFailure(CommandFailure.USAGE, "--halving " + problem + ". Nothing was submitted");
    }

    SweepPoint point(String sweep, int index) {
        return new SweepPoint(
                sweep, schedule.factor(), index, settings.size(), settings.get(index), schedule.settings());
    }

    String describe() {
        List<String> rounds = new ArrayList<>();
        int kept = schedule.settings();
        for (int round = 0; round < schedule.rounds(); round++) {
            kept = schedule.keptOf(kept);
            rounds.add(kept + " after "
                    + (steps > 0
                            ? "step " + schedule.steps(steps).get(round)
                            : String.format(Locale.ROOT, "%.0f%% of the steps", 100 * schedule.share(round))));
        }
        return "halving: of " + schedule.settings() + " settings, the sweep keeps " + String.join(", ", rounds);
    }
}
