package org.steelworks.eval.score;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The result of an evaluation.
 *
 * @param model the model's name
 * @param tasks the scores of tasks and subjects, in evaluation order
 * @param groups the scores of groups, with each benchmark's overall group first
 * @param results the file with the scores
 * @param samples the files with one line per sample
 * @param resumed the number of samples taken from a stopped evaluation
 * @param notes further notes for the user, one sentence each
 * @param seconds the duration of the evaluation
 */
public record ScoreReport(
        String model,
        List<TaskScore> tasks,
        List<TaskScore.Group> groups,
        Path results,
        List<Path> samples,
        long resumed,
        List<String> notes,
        double seconds) {
    /** The metric of {@code bpb}. */
    public static final String BITS_PER_BYTE = "bits_per_byte";

    private static final String ACCURACY = "acc";
    private static final String LOSS = "loss";

    public ScoreReport {
        tasks = List.copyOf(tasks);
        groups = List.copyOf(groups);
        samples = List.copyOf(samples);
        notes = List.copyOf(notes);
    }

    /**
     * The primary score of a task.
     *
     * @param task the task's name in the results
     * @param metric the task's loss, bits per byte or normalized accuracy if it has one, otherwise its accuracy
     * @param questions the number of evaluated questions
     */
    public record PrimaryScore(String task, String metric, double value, long questions) {}

    /** Returns the primary score of each requested task, except tasks without public answers. */
    public List<PrimaryScore> primaryScores() {
        List<PrimaryScore> primaryScores = new ArrayList<>();
        for (TaskScore.Group group : groups) {
            if (group.alias().equals(group.name())) {
                primaryScores.add(
                        new PrimaryScore(group.name(), ACCURACY, group.metrics().get(ACCURACY), questions(group)));
            }
        }
        Set<String> members =
                groups.stream().flatMap(group -> group.members().stream()).collect(Collectors.toSet());
        for (TaskScore task : tasks) {
            String metric = Stream.of(LOSS, BITS_PER_BYTE, "acc_norm")
                    .filter(task.metrics()::containsKey)
                    .findFirst()
                    .orElse(ACCURACY);
            Double score = task.metrics().get(metric);
            if (task.alias().equals(task.name()) && !members.contains(task.name()) && score != null) {
                primaryScores.add(new PrimaryScore(task.name(), metric, score, task.samples()));
            }
        }
        return primaryScores;
    }

    /** Counts the questions of a group, including nested groups. */
    private long questions(TaskScore.Group group) {
        long direct = tasks.stream()
                .filter(task -> group.members().contains(task.name()))
                .mapToLong(TaskScore::samples)
                .sum();
        return direct
                + groups.stream()
                        .filter(inner -> group.members().contains(inner.name()))
                        .mapToLong(this::questions)
                        .sum();
    }

    /** The values of {@link #primaryScores} by task name. */
    public Map<String, Double> primaryScoreByTask() {
        Map<String, Double> primaryScoreByTask = new LinkedHashMap<>();
        primaryScores().forEach(score -> primaryScoreByTask.put(score.task(), score.value()));
        return primaryScoreByTask;
    }
}
