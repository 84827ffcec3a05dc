package org.steelworks.ops.run.scores;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.ops.run.curves.LineChart;

/**
 * The scores of a task over a run's steps.
 *
 * @param task the task's name in the results
 * @param points one per step, in step order, all with the evaluation settings of the newest score
 */
public record ScoreCurve(String task, String metric, List<Score> points) {
    public ScoreCurve {
        points = List.copyOf(points);
    }

    /**
     * Builds one curve per task, in order of first appearance. If a step was scored twice, the newer score wins. Steps
     * that a later chapter superseded are excluded.
     *
     * @param scores in chronological order
     */
    public static List<ScoreCurve> of(List<Score> scores) {
        Map<String, Score> newest = new LinkedHashMap<>();
        Map<String, TreeMap<Long, Score>> points = new LinkedHashMap<>();
        List<Score> withoutSuperseded = withoutSuperseded(scores);
        withoutSuperseded.forEach(score -> newest.put(score.task(), score));
        for (Score score : withoutSuperseded) {
            Score last = newest.get(score.task());
            if (score.asked().equals(last.asked()) && score.metric().equals(last.metric())) {
                points.computeIfAbsent(score.task(), task -> new TreeMap<>()).put(score.step(), score);
            }
        }
        List<ScoreCurve> curves = new ArrayList<>();
        points.forEach((task, curve) ->
                curves.add(new ScoreCurve(task, newest.get(task).metric(), List.copyOf(curve.values()))));
        return curves;
    }

    /** Converts the scores to a chart series. */
    public LineChart.Curve toChartCurve(String title) {
        return new LineChart.Curve(
                title,
                points.stream()
                        .map(score -> new LineChart.Point(score.step(), score.value()))
                        .toList());
    }

    /** Removes the scores of checkpoints that a later chapter superseded. */
    static List<Score> withoutSuperseded(List<Score> scores) {
        // the first scored step of each chapter
        TreeMap<Long, Long> firstStepByChapter = new TreeMap<>();
        scores.forEach(score -> firstStepByChapter.merge(score.chapter(), score.step(), Math::min));
        return scores.stream()
                .filter(score -> firstStepByChapter.tailMap(score.chapter(), false).values().stream()
                        .allMatch(first -> score.step() < first))
                .toList();
    }
}
