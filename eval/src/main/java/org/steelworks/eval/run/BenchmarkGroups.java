package org.steelworks.eval.run;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.eval.score.TaskScore;
import org.steelworks.eval.task.ChoiceBenchmark;
import org.steelworks.eval.task.LetterTask;
import org.steelworks.eval.task.Style;

/**
 * Aggregates scores over subjects. Steel-LLM's style uses the unweighted mean of the subjects' accuracies, unless the
 * benchmark weights them by question count. The lm-eval style always weights by question count.
 */
final class BenchmarkGroups {
    private static final String ACCURACY = "acc";
    private static final String STDERR_SUFFIX = "_stderr";
    /** The version reported for groups in Steel-LLM's style. */
    private static final String VERSION = "1.0";

    private BenchmarkGroups() {}

    /**
     * Returns each benchmark's overall group, followed by its categories, which may overlap. Subjects without a score
     * are ignored.
     */
    static List<TaskScore.Group> of(Map<TaskScore, BenchmarkSubject> scores) {
        Map<String, Map<String, TaskScore>> subjects = new LinkedHashMap<>();
        Map<String, BenchmarkSubject> benchmarks = new LinkedHashMap<>();
        scores.forEach((score, benchmarkSubject) -> {
            if (score.metrics().containsKey(ACCURACY)) {
                benchmarks.putIfAbsent(benchmarkSubject.group(), benchmarkSubject);
                subjects.computeIfAbsent(benchmarkSubject.group(), group -> new LinkedHashMap<>())
                        .put(benchmarkSubject.subject(), score);
            }
        });
        List<TaskScore.Group> groups = new ArrayList<>();
        benchmarks.forEach((name, benchmarkSubject) -> groups.addAll(
                benchmarkSubject.style() == Style.LM_EVAL
                        ? aggregateAsLmEval(benchmarkSubject, subjects.get(name))
                        : aggregateAsSteelLlm(benchmarkSubject, subjects.get(name))));
        return groups;
    }

    private static List<TaskScore.Group> aggregateAsSteelLlm(
            BenchmarkSubject benchmarkSubject, Map<String, TaskScore> subjects) {
        ChoiceBenchmark benchmark = benchmarkSubject.benchmark();
        List<TaskScore.Group> groups = new ArrayList<>();
        groups.add(new TaskScore.Group(
                benchmarkSubject.group(),
                benchmarkSubject.group(),
                aggregateAsSteelLlm(benchmark, subjects.values()),
                names(subjects.values()),
                VERSION,
                coverage(benchmark.subjects(), subjects)));
        for (String category : benchmark.categories()) {
            Map<String, TaskScore> members = members(benchmark, category, subjects);
            if (!members.isEmpty()) {
                String name = benchmarkSubject.group() + "_" + category;
                groups.add(new TaskScore.Group(
                        name,
                        "- " + name,
                        aggregateAsSteelLlm(benchmark, members.values()),
                        names(members.values()),
                        VERSION,
                        coverage(subjects(benchmark, category), members)));
            }
        }
        return groups;
    }

    /** Builds lm-eval's groups. Only MMLU has categories there, and they are the members of its overall group. */
    private static List<TaskScore.Group> aggregateAsLmEval(
            BenchmarkSubject benchmarkSubject, Map<String, TaskScore> subjects) {
        ChoiceBenchmark benchmark = benchmarkSubject.benchmark();
        String version =
                LetterTask.of(benchmark, benchmarkSubject.style()).orElseThrow().groupVersion();
        List<TaskScore.Group> categories = new ArrayList<>();
        for (String category : benchmark == ChoiceBenchmark.MMLU ? benchmark.categories() : List.<String>of()) {
            Map<String, TaskScore> members = members(benchmark, category, subjects);
            if (!members.isEmpty()) {
                String plural = category.equals("social_science") ? "social_sciences" : category;
                categories.add(new TaskScore.Group(
                        benchmarkSubject.group() + "_" + plural,
                        plural.replace('_', ' '),
                        aggregateAsLmEval(members.values()),
                        names(members.values()),
                        version,
                        coverage(subjects(benchmark, category), members)));
            }
        }
        List<String> members =
                new ArrayList<>(categories.stream().map(TaskScore.Group::name).toList());
        subjects.forEach((subject, score) -> {
            if (categories.isEmpty() || benchmark.categoriesOf(subject).isEmpty()) {
                members.add(score.name());
            }
        });
        List<TaskScore.Group> groups = new ArrayList<>();
        groups.add(new TaskScore.Group(
                benchmarkSubject.group(),
                benchmarkSubject.group(),
                aggregateAsLmEval(subjects.values()),
                members,
                version,
                coverage(benchmark.subjects(), subjects)));
        groups.addAll(categories);
        return groups;
    }

    private static List<String> names(Collection<TaskScore> scores) {
        return scores.stream().map(TaskScore::name).toList();
    }

    private static List<String> subjects(ChoiceBenchmark benchmark, String category) {
        return benchmark.subjects().stream()
                .filter(subject -> benchmark.categoriesOf(subject).contains(category))
                .toList();
    }

    private static Map<String, TaskScore> members(
            ChoiceBenchmark benchmark, String category, Map<String, TaskScore> subjects) {
        Map<String, TaskScore> members = new LinkedHashMap<>(subjects);
        members.keySet().removeIf(subject -> !benchmark.categoriesOf(subject).contains(category));
        return members;
    }

    /** Returns "N of M subjects", or empty if all or none of the benchmark's standard subjects are present. */
    private static String coverage(List<String> all, Map<String, TaskScore> present) {
        long presentCount = all.stream().filter(present::containsKey).count();
        return presentCount == 0 || presentCount == all.size() ? "" : presentCount + " of " + all.size() + " subjects";
    }

    private static Map<String, Double> aggregateAsSteelLlm(ChoiceBenchmark benchmark, Collection<TaskScore> scores) {
        double sum = 0;
        double variance = 0;
        for (TaskScore score : scores) {
            double standardError = score.metrics().get(ACCURACY + STDERR_SUFFIX);
            sum += score.metrics().get(ACCURACY);
            variance += standardError * standardError;
        }
        double microAverage = microAverage(scores, ACCURACY);
        Map<String, Double> metrics = new LinkedHashMap<>();
        metrics.put(ACCURACY, benchmark.weightsByQuestion() ? microAverage : sum / scores.size());
        metrics.put(
                ACCURACY + STDERR_SUFFIX,
                benchmark.weightsByQuestion()
                        ? StrictMath.sqrt(microAverage * (1 - microAverage) / totalSamples(scores))
                        : StrictMath.sqrt(variance) / scores.size());
        metrics.put("acc_by_question", microAverage);
        return metrics;
    }

    /** Computes lm-eval's group metrics. The standard error uses the pooled within-subject variance. */
    private static Map<String, Double> aggregateAsLmEval(Collection<TaskScore> scores) {
        Map<String, Double> metrics = new LinkedHashMap<>();
        long totalSamples = totalSamples(scores);
        for (String metric : List.of(ACCURACY, ACCURACY + "_norm")) {
            if (scores.stream().allMatch(score -> score.metrics().containsKey(metric))) {
                double sumOfSquares = 0;
                for (TaskScore score : scores) {
                    double standardError = score.metrics().get(metric + STDERR_SUFFIX);
                    sumOfSquares += (score.samples() - 1) * standardError * standardError * score.samples();
                }
                metrics.put(metric, microAverage(scores, metric));
                metrics.put(
                        metric + STDERR_SUFFIX,
                        StrictMath.sqrt(sumOfSquares / (totalSamples - scores.size()) / totalSamples));
            }
        }
        return metrics;
    }

    private static double microAverage(Collection<TaskScore> scores, String metric) {
        double correct = 0;
        for (TaskScore score : scores) {
            correct += score.metrics().get(metric) * score.samples();
        }
        return correct / totalSamples(scores);
    }

    private static long totalSamples(Collection<TaskScore> scores) {
        return scores.stream().mapToLong(TaskScore::samples).sum();
    }
}
