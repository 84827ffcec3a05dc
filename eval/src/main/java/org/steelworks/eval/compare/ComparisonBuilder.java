package org.steelworks.eval.compare;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.eval.result.ResultFiles;
import org.steelworks.eval.score.ScoreReport;
import org.steelworks.eval.source.InvalidTaskData;

/** Reads two evaluations and matches their shared questions, one task at a time. */
final class ComparisonBuilder {
    /** The maximum number of task names listed in a message. */
    private static final int MAX_LISTED_NAMES = 5;

    private final ResultFiles firstFiles;
    private final ResultFiles secondFiles;
    private final JsonNode first;
    private final JsonNode second;
    private final List<Pair> pairs = new ArrayList<>();

    ComparisonBuilder(ResultFiles first, ResultFiles second) throws IOException {
        this.firstFiles = first;
        this.secondFiles = second;
        this.first = first.read();
        this.second = second.read();
    }

    Comparison compare() throws IOException {
        Set<String> firstTasks = names(first.path("configs"));
        Set<String> secondTasks = names(second.path("configs"));
        Map<String, ComparedTask> tasks = new LinkedHashMap<>();
        for (String task : firstTasks) {
            if (secondTasks.contains(task)) {
                tasks.put(task, task(task));
            }
        }
        if (tasks.isEmpty()) {
            throw new InvalidTaskData("the two evaluations have no task in common: " + firstFiles.results() + " has "
                    + abbreviate(firstTasks) + ", " + secondFiles.results() + " has " + abbreviate(secondTasks)
                    + "; evaluate both models with the same --tasks, and both with --chat or without");
        }
        List<ComparedTask> rows = new ArrayList<>();
        Map<String, List<String>> members = new LinkedHashMap<>();
        for (String group : names(first.path("group_subtasks"))) {
            List<String> sharedMembers = new ArrayList<>(members(first, group));
            sharedMembers.retainAll(members(second, group));
            sharedMembers.retainAll(tasks.keySet());
            if (!sharedMembers.isEmpty()) {
                members.put(group, sharedMembers);
                rows.add(group(group, sharedMembers.stream().map(tasks::get).toList()));
            }
        }
        rows.addAll(tasks.values());
        List<Reason> remarks = new ArrayList<>();
        asked(remarks, tasks.keySet());
        remarkOnUnmatched(remarks, firstTasks, secondTasks, ReasonCode.ONLY_IN_FIRST);
        remarkOnUnmatched(remarks, secondTasks, firstTasks, ReasonCode.ONLY_IN_SECOND);
        return new Comparison(
                firstFiles,
                secondFiles,
                first.path("model_name").asText(),
                second.path("model_name").asText(),
                SettingsDiffRule.ofEvaluations(first, second),
                rows,
                remarks,
                pairs,
                members);
    }

    private static Set<String> names(JsonNode object) {
        Set<String> names = new LinkedHashSet<>();
        object.fieldNames().forEachRemaining(names::add);
        return names;
    }

    private static String abbreviate(Set<String> names) {
        List<String> listed = names.stream().limit(MAX_LISTED_NAMES).toList();
        return String.join(", ", listed)
                + (names.size() > MAX_LISTED_NAMES ? " and " + (names.size() - MAX_LISTED_NAMES) + " more" : "");
    }

    private static Set<String> without(Set<String> all, Set<String> others) {
        Set<String> remaining = new LinkedHashSet<>(all);
        remaining.removeAll(others);
        return remaining;
    }

    private static void remarkOnUnmatched(
            List<Reason> remarks, Set<String> tasks, Set<String> otherTasks, ReasonCode code) {
        Set<String> unmatched = without(tasks, otherTasks);
        if (!unmatched.isEmpty()) {
            remarks.add(code.of(abbreviate(unmatched)));
        }
    }

    private static boolean isGroup(JsonNode results, String name) {
        return results.path("group_subtasks").has(name);
    }

    /** Returns the tasks of a group, including those of nested groups. */
    private static Set<String> members(JsonNode results, String group) {
        Set<String> tasks = new LinkedHashSet<>();
        for (JsonNode member : results.path("group_subtasks").path(group)) {
            if (isGroup(results, member.asText())) {
                tasks.addAll(members(results, member.asText()));
            } else {
                tasks.add(member.asText());
            }
        }
        return tasks;
    }

    private ComparedTask task(String task) throws IOException {
        List<Reason> remarks = new ArrayList<>();
        Tally tally = Tally.NONE;
        long differentPrompts = 0;
        Path firstSamples = firstFiles.samples(task);
        Path secondSamples = secondFiles.samples(task);
        if (checkExists(firstSamples, remarks) && checkExists(secondSamples, remarks)) {
            Map<String, SampleIndex.Sample> firstByQuestion = samples(firstSamples, remarks);
            for (Map.Entry<String, SampleIndex.Sample> line :
                    samples(secondSamples, remarks).entrySet()) {
                SampleIndex.Sample firstSample = firstByQuestion.get(line.getKey());
                SampleIndex.Sample secondSample = line.getValue();
                if (firstSample != null && firstSample.scored() && secondSample.scored()) {
                    Outcome outcome = Outcome.of(firstSample.correct(), secondSample.correct());
                    tally = tally.plus(outcome);
                    differentPrompts += firstSample.promptHash().equals(secondSample.promptHash()) ? 0 : 1;
                    pairs.add(new Pair(task, outcome, firstSample.range(), secondSample.range()));
                }
            }
        }
        return row(task, tally, differentPrompts, SettingsDiffRule.ofTask(first, second, task), remarks);
    }

    private static boolean checkExists(Path samples, List<Reason> remarks) {
        if (Files.isRegularFile(samples)) {
            return true;
        }
        remarks.add(ReasonCode.SAMPLES_MISSING.of(samples.getFileName()));
        return false;
    }

    private static Map<String, SampleIndex.Sample> samples(Path file, List<Reason> remarks) throws IOException {
        SampleIndex index = SampleIndex.read(file);
        if (index.truncated()) {
            remarks.add(ReasonCode.SAMPLES_TRUNCATED.of(file.getFileName()));
        }
        return index.samples();
    }

    private ComparedTask group(String name, List<ComparedTask> members) {
        Tally tally = Tally.NONE;
        long differentPrompts = 0;
        Set<Difference> differences = new LinkedHashSet<>(SettingsDiffRule.ofTask(first, second, name));
        Set<String> firstMembers = members(first, name);
        Set<String> secondMembers = members(second, name);
        if (!firstMembers.equals(secondMembers)) {
            differences.add(new Difference(
                    "subjects",
                    abbreviate(without(firstMembers, secondMembers)),
                    abbreviate(without(secondMembers, firstMembers))));
        }
        for (ComparedTask member : members) {
            tally = tally.plus(member.tally());
            differentPrompts += member.differentPrompts();
            differences.addAll(member.differences());
        }
        return row(name, tally, differentPrompts, List.copyOf(differences), new ArrayList<>());
    }

    private ComparedTask row(
            String name, Tally tally, long differentPrompts, List<Difference> differences, List<Reason> remarks) {
        String metric = Stream.of("acc", ScoreReport.BITS_PER_BYTE)
                .filter(candidate -> score(first, name, candidate) != null || score(second, name, candidate) != null)
                .findFirst()
                .orElse("loss");
        return new ComparedTask(
                name,
                isGroup(first, name),
                metric,
                score(first, name, metric),
                score(second, name, metric),
                tally,
                differentPrompts,
                differences,
                remarks);
    }

    /**
     * Adds a remark if the question sets differ, because scores cover all questions but tallies only the shared ones.
     */
    private void asked(List<Reason> remarks, Set<String> tasks) {
        long firstCount = asked(first, tasks);
        long secondCount = asked(second, tasks);
        if (!pairs.isEmpty() && (firstCount != pairs.size() || secondCount != pairs.size())) {
            remarks.add(ReasonCode.QUESTIONS_DIFFER.of(firstCount, secondCount, pairs.size()));
        }
    }

    private static long asked(JsonNode results, Set<String> tasks) {
        return tasks.stream()
                .mapToLong(task ->
                        results.path("n-samples").path(task).path("effective").asLong())
                .sum();
    }

    private static Double score(JsonNode results, String task, String metric) {
        JsonNode score = results.path("results").path(task).path(metric + ",none");
        return score.isNumber() ? score.doubleValue() : null;
    }
}
