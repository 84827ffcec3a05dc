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
final class Pairing {
    /** The maximum number of task names listed in a message. */
    private static final int NAMED = 5;

    private final ResultFiles firstFiles;
    private final ResultFiles secondFiles;
    private final JsonNode first;
    private final JsonNode second;
    private final List<Pair> pairs = new ArrayList<>();

    Pairing(ResultFiles first, ResultFiles second) throws IOException {
        this.firstFiles = first;
        this.secondFiles = second;
        this.first = first.read();
        this.second = second.read();
    }

    Comparison compare() throws IOException {
        Set<String> one = names(first.path("configs"));
        Set<String> other = names(second.path("configs"));
        Map<String, ComparedTask> tasks = new LinkedHashMap<>();
        for (String task : one) {
            if (other.contains(task)) {
                tasks.put(task, task(task));
            }
        }
        if (tasks.isEmpty()) {
            throw new InvalidTaskData("the two evaluations have no task in common: " + firstFiles.results() + " has "
                    + some(one) + ", " + secondFiles.results() + " has " + some(other)
                    + "; evaluate both models with the same --tasks, and both with --chat or without");
        }
        List<ComparedTask> rows = new ArrayList<>();
        Map<String, List<String>> members = new LinkedHashMap<>();
        for (String group : names(first.path("group_subtasks"))) {
            List<String> of = new ArrayList<>(members(first, group));
            of.retainAll(members(second, group));
            of.retainAll(tasks.keySet());
            if (!of.isEmpty()) {
                members.put(group, of);
                rows.add(group(group, of.stream().map(tasks::get).toList()));
            }
        }
        rows.addAll(tasks.values());
        List<Reason> remarks = new ArrayList<>();
        asked(remarks, tasks.keySet());
        alone(remarks, one, other, ReasonCode.ONLY_IN_FIRST);
        alone(remarks, other, one, ReasonCode.ONLY_IN_SECOND);
        return new Comparison(
                firstFiles,
                secondFiles,
                first.path("model_name").asText(),
                second.path("model_name").asText(),
                AskedRule.ofAll(first, second),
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

    private static String some(Set<String> names) {
        List<String> begin = names.stream().limit(NAMED).toList();
        return String.join(", ", begin) + (names.size() > NAMED ? " and " + (names.size() - NAMED) + " more" : "");
    }

    private static Set<String> without(Set<String> all, Set<String> others) {
        Set<String> left = new LinkedHashSet<>(all);
        left.removeAll(others);
        return left;
    }

    private static void alone(List<Reason> remarks, Set<String> here, Set<String> there, ReasonCode which) {
        Set<String> alone = without(here, there);
        if (!alone.isEmpty()) {
            remarks.add(which.of(some(alone)));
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
        long otherPrompts = 0;
        Path firstSamples = firstFiles.samples(task);
        Path secondSamples = secondFiles.samples(task);
        if (isThere(firstSamples, remarks) && isThere(secondSamples, remarks)) {
            Map<String, SampleIndex.Sample> one = samples(firstSamples, remarks);
            for (Map.Entry<String, SampleIndex.Sample> line :
                    samples(secondSamples, remarks).entrySet()) {
                SampleIndex.Sample earlier = one.get(line.getKey());
                SampleIndex.Sample later = line.getValue();
                if (earlier != null && earlier.judged() && later.judged()) {
                    Outcome outcome = Outcome.of(earlier.right(), later.right());
                    tally = tally.plus(outcome);
                    otherPrompts += earlier.prompt().equals(later.prompt()) ? 0 : 1;
                    pairs.add(new Pair(task, outcome, earlier.place(), later.place()));
                }
            }
        }
        return row(task, tally, otherPrompts, AskedRule.ofTask(first, second, task), remarks);
    }

    private static boolean isThere(Path samples, List<Reason> remarks) {
        if (Files.isRegularFile(samples)) {
            return true;
        }
        remarks.add(ReasonCode.SAMPLES_MISSING.of(samples.getFileName()));
        return false;
    }

    private static Map<String, SampleIndex.Sample> samples(Path file, List<Reason> remarks) throws IOException {
        SampleIndex index = SampleIndex.read(file);
        if (index.torn()) {
            remarks.add(ReasonCode.SAMPLES_TRUNCATED.of(file.getFileName()));
        }
        return index.samples();
    }

    private ComparedTask group(String name, List<ComparedTask> members) {
        Tally tally = Tally.NONE;
        long otherPrompts = 0;
        Set<Difference> differences = new LinkedHashSet<>(AskedRule.ofTask(first, second, name));
        Set<String> one = members(first, name);
        Set<String> other = members(second, name);
        if (!one.equals(other)) {
            differences.add(new Difference("subjects", some(without(one, other)), some(without(other, one))));
        }
        for (ComparedTask member : members) {
            tally = tally.plus(member.tally());
            otherPrompts += member.otherPrompts();
            differences.addAll(member.differences());
        }
        return row(name, tally, otherPrompts, List.copyOf(differences), new ArrayList<>());
    }

    private ComparedTask row(
            String name, Tally tally, long otherPrompts, List<Difference> differences, List<Reason> remarks) {
        String metric = Stream.of("acc", ScoreReport.BITS_PER_BYTE)
                .filter(one -> score(first, name, one) != null || score(second, name, one) != null)
                .findFirst()
                .orElse("loss");
        return new ComparedTask(
                name,
                isGroup(first, name),
                metric,
                score(first, name, metric),
                score(second, name, metric),
                tally,
                otherPrompts,
                differences,
                remarks);
    }

    /**
     * Adds a remark if the question sets differ, because scores cover all questions but tallies only the shared ones.
     */
    private void asked(List<Reason> remarks, Set<String> tasks) {
        long one = asked(first, tasks);
        long other = asked(second, tasks);
        if (!pairs.isEmpty() && (one != pairs.size() || other != pairs.size())) {
            remarks.add(ReasonCode.QUESTIONS_DIFFER.of(one, other, pairs.size()));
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
