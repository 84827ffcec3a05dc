package org.steelworks.ops.run.finetune;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.data.finetune.example.AnswerKeyRule;
import org.steelworks.data.finetune.example.DataLayout;
import org.steelworks.data.finetune.example.ExampleScan;
import org.steelworks.data.finetune.row.EpisodeRow;
import org.steelworks.data.finetune.row.Example;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.eval.inference.ChatPrompt;
import org.steelworks.text.chat.ParsedConversation;

/**
 * The prompts of rejection sampling, read as a GRPO recipe reads them.
 *
 * @param report which fields were used, and which rows were left out
 */
public record SamplePrompts(List<Row> rows, List<String> report) {
    /** The roles that earlier releases did not read. */
    private static final Map<FieldRole, String> EARLIER_FIELDS =
            Map.of(FieldRole.SYSTEM, "", FieldRole.HISTORY, "", FieldRole.TOOLS, "");

    /** @param rewardInputs the row as JSON, in the form that a GRPO run stores */
    public record Row(String location, ParsedConversation conversation, String rewardInputs) {
        /** Returns the token ids of the prompt. */
        public int[] ids(ChatPrompt chat) {
            return chat.ids(chat.request(conversation));
        }
    }

    /**
     * If the reward has an environment, each row's {@code rewardInputs} is the row of an episode, in the model's own template.
     *
     * @param columns the columns that the user named
     * @throws IOException if the reward cannot read an answer, or too many rows are invalid; the message gives the row
     */
    public static SamplePrompts read(Path file, Map<FieldRole, String> columns, ObjectiveSpec.Grpo reward)
            throws IOException {
        AnswerKeyRule rule = ReferenceAnswerCheck.of(reward);
        ExampleScan.Prompts scan = ExampleScan.prompts(spec(file, columns), rule);
        List<Row> rows = new ArrayList<>();
        for (ExampleScan.LocatedPrompt row : scan.prompts()) {
            Example.Prompt prompt = row.prompt();
            if (!prompt.undesirable()) {
                boolean usesBuiltIn = reward.command().isEmpty() && !rule.hasEnvironment();
                ObjectNode stored = rule.toStoredForm(usesBuiltIn ? prompt.fields() : prompt.programInput());
                rows.add(row(
                        row,
                        rule.hasEnvironment()
                                ? new EpisodeRow(prompt.conversation().messages(), Optional.empty()).addTo(stored)
                                : stored));
            }
        }
        List<String> report = new ArrayList<>(scan.report());
        if (rows.size() < scan.prompts().size()) {
            report.add((scan.prompts().size() - rows.size()) + " left out: labelled as undesirable");
        }
        if (rows.isEmpty()) {
            report.add("warning: --prompts has no prompts, so nothing is generated");
        } else if (!columns.containsKey(FieldRole.PROMPT) && !rule.hasEnvironment()) {
            otherReading(file, columns).ifPresent(report::add);
        }
        return new SamplePrompts(rows, report);
    }

    /** Reads the prompts with the roles and the scoring of earlier releases, to complete the answers that one began. */
    public static SamplePrompts readAsEarlierRelease(Path file, ObjectiveSpec.Grpo reward) throws IOException {
        AnswerKeyRule rule = ReferenceAnswerCheck.of(reward);
        return new SamplePrompts(
                ExampleScan.prompts(spec(file, EARLIER_FIELDS), rule).prompts().stream()
                        .map(row -> row(
                                row,
                                RewardRow.withEarlierScoring(
                                        rule.toStoredForm(row.prompt().fields()))))
                        .toList(),
                List.of(
                        "warning: an earlier release began this folder, so system, history and tools columns are ignored,"
                                + " reasoning is scored, and truncated answers are kept. Choose another --out to avoid that"));
    }

    private static Row row(ExampleScan.LocatedPrompt row, ObjectNode rewardInputs) {
        return new Row(row.location(), row.prompt().conversation(), rewardInputs.toString());
    }

    private static ExamplesSpec spec(Path file, Map<FieldRole, String> columns) {
        return new DataLayout(List.of(file), DataLayout.Content.QUESTIONS, columns).spec();
    }

    /** Warns if the commands that detect columns would build another prompt, for example with a passage. */
    private static Optional<String> otherReading(Path file, Map<FieldRole, String> columns) throws IOException {
        return Optional.ofNullable(
                        DataLayout.of(List.of(file), columns, true).fields().get(FieldRole.PROMPT))
                .map(prompt -> InputReport.escapeControlCharacters("warning: steel finetune and steel eval read the"
                        + " prompt as \"" + prompt + "\". Give that as --prompt to measure their prompts"));
    }
}
