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
 * Result of an evaluation.
 *
 * @param model its name
 * @param tasks scores of tasks and subjects, in the order evaluated
 * @param groups scores of groups, the whole task first
 * @param results the file with the scores
 * @param samples the files with one line per sample
 * @param resumed samples taken from an evaluation that was stopped
 * @param notes what else a user should know, a sentence each
 * @param seconds that it took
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
     * The number that stands for a task.
     *
     * @param task its name in the results
     * @param metric the task's loss, bits per byte or normalized accuracy if it has one, otherwise its accuracy
     * @param questions that were asked
     */
    public record Headline(String task, String metric, double value, long questions) {}

    /** One for each task asked for; none where answers are to be handed in. */
    public List<Headline> headlines() {
        List<Headline> headlines = new ArrayList<>();
        for (TaskScore.Group group : groups) {
            if (group.alias().equals(group.name())) {
                headlines.add(
                        new Headline(group.name(), ACCURACY, group.metrics().get(ACCURACY), questions(group)));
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
                headlines.add(new Headline(task.name(), metric, score, task.samples()));
            }
        }
        return headlines;
    }

    /** Members of a group may be groups. */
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

    /** The same by task, the numbers alone. */
    public Map<String, Double> headline() {
        Map<String, Double> headline = new LinkedHashMap<>();
        headlines().forEach(score -> headline.put(score.task(), score.value()));
        return headline;
    }
}
