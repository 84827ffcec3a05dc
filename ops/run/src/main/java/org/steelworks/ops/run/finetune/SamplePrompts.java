package org.steelworks.ops.run.finetune;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.finetune.example.AnswerKeyRule;
import org.steelworks.data.finetune.row.Example;
import org.steelworks.data.finetune.row.ExampleReader;
import org.steelworks.data.finetune.row.FieldMap;
import org.steelworks.data.finetune.row.RowValue;
import org.steelworks.text.chat.InvalidConversation;

/** Reads prompts for rejection sampling, using the same field names and validation as GRPO. */
public final class SamplePrompts {
    /** The sampler sends a single user message. */
    private static final ExampleReader READER = new ExampleReader(
            RunKind.GRPO, null, new FieldMap(Map.of(FieldRole.SYSTEM, "", FieldRole.HISTORY, "", FieldRole.TOOLS, "")));

    private SamplePrompts() {}

    /**
     * Returns the rows in the format of {@link RejectionSampler}.
     *
     * @throws IOException if a row has no prompt, or an answer that the reward cannot parse; the message gives the line
     */
    public static List<String> read(Path file, ObjectiveSpec.Grpo reward) throws IOException {
        AnswerKeyRule keyRule = ReferenceAnswerCheck.of(reward);
        List<String> lines = Files.readAllLines(file);
        List<String> rows = new ArrayList<>();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i).replaceFirst("^\uFEFF", "");
            try {
                if (!line.isBlank()) {
                    rows.add(row(line, keyRule));
                }
            } catch (InvalidConversation | IllegalArgumentException e) {
                throw new IOException(file + ", line " + (i + 1) + ": " + e.getMessage(), e);
            }
        }
        return rows;
    }

    private static String row(String line, AnswerKeyRule keyRule) {
        ObjectNode fields = RewardRow.of(line).fields();
        Example.Prompt prompt = (Example.Prompt) READER.read(RowValue.of(fields));
        if (prompt.conversation().messages().size() > 1) {
            throw new IllegalArgumentException(
                    "the prompt has several messages, and sample sends only one; write it as one text");
        }
        String problem = keyRule.validationError(prompt.fields());
        if (!problem.isEmpty()) {
            throw new IllegalArgumentException(problem);
        }
        return keyRule.toStoredForm(prompt.fields()).toString();
    }
}
