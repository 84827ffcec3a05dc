package org.steelworks.ops.cli.model;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.steelworks.core.reason.Reason;
import org.steelworks.eval.compare.ComparedTask;
import org.steelworks.eval.compare.Comparison;
import org.steelworks.eval.compare.Difference;
import org.steelworks.eval.compare.Tally;
import org.steelworks.eval.result.ResultFiles;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.node.dashboard.evaluation.ComparisonFile;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel eval compare}: compares two evaluations question by question. */
@Command(
        name = "compare",
        description = "Compare two evaluations question by question.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Only questions that are in both evaluations are counted. p is the p-value of a sign test on"
                    + " the questions that exactly one of the two models answered correctly."
        })
final class EvalCompareCommand implements Callable<Integer> {
    private static final String ROW = "%-40s %7s %7s %9s %6s %6s %6s %7s %7s  %s";

    @Spec
    private CommandSpec spec;

    @Parameters(
            index = "0",
            paramLabel = "FIRST",
            description = "First evaluation: its --out folder, or one results_TIME.json.")
    private Path first;

    @Parameters(index = "1", paramLabel = "SECOND", description = "Second evaluation, in the same form.")
    private Path second;

    @Option(
            names = "--html",
            paramLabel = "FILE",
            description = "Write an HTML page with the questions and both answers.")
    private Path html;

    @Option(names = "--json", description = "Print the comparison as JSON.")
    private boolean json;

    @Override
    public Integer call() throws IOException {
        ResultFiles firstFiles = ResultFiles.newest(first);
        ResultFiles secondFiles = ResultFiles.newest(second);
        if (firstFiles.equals(secondFiles)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "both are " + firstFiles.results()
                            + "; name two evaluations, such as two results_TIME.json of a folder");
        }
        Comparison comparison = Comparison.of(firstFiles, secondFiles);
        if (html != null) {
            Files.writeString(html, ComparisonFile.render(comparison));
        }
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            out.println(json(comparison).toPrettyString());
        } else {
            print(comparison, out);
        }
        if (html != null) {
            spec.commandLine().getErr().println("page: " + html);
        }
        return 0;
    }

    private static void print(Comparison comparison, PrintWriter out) {
        out.println("first:  " + comparison.firstModel());
        out.println("second: " + comparison.secondModel());
        out.println(String.format(Locale.ROOT, ROW, "", "", "", "", "both", "only", "only", "both", "", "")
                .stripTrailing());
        out.println(String.format(
                Locale.ROOT,
                ROW,
                "task",
                "first",
                "second",
                "questions",
                "right",
                "first",
                "second",
                "wrong",
                "p",
                "asked"));
        for (ComparedTask task : comparison.tasks()) {
            Tally tally = task.tally();
            boolean hasSharedQuestions = tally.questions() > 0;
            out.println(String.format(
                    Locale.ROOT,
                    ROW,
                    task.name(),
                    score(task.first()),
                    score(task.second()),
                    hasSharedQuestions ? tally.questions() : "-",
                    hasSharedQuestions ? tally.bothCorrect() : "-",
                    hasSharedQuestions ? tally.onlyFirstCorrect() : "-",
                    hasSharedQuestions ? tally.onlySecondCorrect() : "-",
                    hasSharedQuestions ? tally.neitherCorrect() : "-",
                    hasSharedQuestions ? String.format(Locale.ROOT, "%.4f", tally.pValue()) : "-",
                    describePrompting(task)));
        }
        comparison.differences().forEach(difference -> out.println("differs: " + difference.text()));
        comparison.remarks().forEach(out::println);
        for (ComparedTask task : comparison.tasks()) {
            task.remarks().forEach(remark -> out.println(task.name() + ": " + remark));
        }
    }

    private static String score(Double score) {
        return score == null ? "-" : String.format(Locale.ROOT, "%.4f", score);
    }

    private static String describePrompting(ComparedTask task) {
        if (task.isComparable()) {
            return "in the same way";
        }
        List<String> differences = new ArrayList<>(
                task.differences().stream().map(Difference::text).toList());
        if (task.differentPrompts() > 0) {
            differences.add(task.differentPrompts() + " different prompts");
        }
        return "in another way: " + String.join(", ", differences);
    }

    private static ObjectNode json(Comparison comparison) {
        ObjectNode node = JsonNodeFactory.instance.objectNode();
        node.put("first", comparison.firstModel()).put("second", comparison.secondModel());
        put(node.putArray("differences"), comparison.differences());
        comparison.remarks().stream().map(Reason::english).forEach(node.putArray("remarks")::add);
        ObjectNode tasks = node.putObject("tasks");
        for (ComparedTask task : comparison.tasks()) {
            Tally tally = task.tally();
            ObjectNode row = tasks.putObject(task.name());
            row.put("metric", task.metric()).put("first", task.first()).put("second", task.second());
            row.put("questions", tally.questions()).put("both_right", tally.bothCorrect());
            row.put("only_first_right", tally.onlyFirstCorrect()).put("only_second_right", tally.onlySecondCorrect());
            row.put("both_wrong", tally.neitherCorrect())
                    .put("p", tally.questions() > 0 ? (Double) tally.pValue() : null);
            row.put("asked_alike", task.isComparable()).put("other_prompts", task.differentPrompts());
            put(row.putArray("differences"), task.differences());
            task.remarks().stream().map(Reason::english).forEach(row.putArray("remarks")::add);
        }
        return node;
    }

    private static void put(ArrayNode array, List<Difference> differences) {
        for (Difference difference : differences) {
            array.addObject()
                    .put("what", difference.setting())
                    .put("first", difference.first())
                    .put("second", difference.second());
        }
    }
}
