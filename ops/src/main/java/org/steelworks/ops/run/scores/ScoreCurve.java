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
 * @param task its name in the results
 * @param points one for each step, in the order of the steps; all were asked as the newest one
 */
public record ScoreCurve(String task, String metric, List<Score> points) {
    public ScoreCurve {
        points = List.copyOf(points);
    }

    /**
     * The curves of a run, in the order in which their tasks came. Of a step that was scored twice the newer score counts, and
     * none of steps that a later chapter of the run has superseded.
     *
     * @param scores in the order in which they came
     */
    public static List<ScoreCurve> of(List<Score> scores) {
        Map<String, Score> newest = new LinkedHashMap<>();
        Map<String, TreeMap<Long, Score>> points = new LinkedHashMap<>();
        List<Score> valid = valid(scores);
        valid.forEach(score -> newest.put(score.task(), score));
        for (Score score : valid) {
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

    /** As a chart shows it. */
    public LineChart.Curve line(String title) {
        return new LineChart.Curve(
                title,
                points.stream()
                        .map(score -> new LineChart.Point(score.step(), score.value()))
                        .toList());
    }

    /** Scores of checkpoints that still are a part of the run. */
    static List<Score> valid(List<Score> scores) {
        // by chapter, the first step that was scored in it
        TreeMap<Long, Long> chapters = new TreeMap<>();
        scores.forEach(score -> chapters.merge(score.chapter(), score.step(), Math::min));
        return scores.stream()
                .filter(score -> chapters.tailMap(score.chapter(), false).values().stream()
                        .allMatch(first -> score.step() < first))
                .toList();
    }
}
