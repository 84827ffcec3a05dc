package org.steelworks.ops.workflow.finetune;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.steelworks.core.spec.Thinking;
import org.steelworks.data.finetune.example.ExampleScan.ReasoningCounts;

/**
 * Chooses the thinking mode in which the answers are learnt as the data has them. With thinking off, a template drops
 * their reasoning. With thinking on, answers without reasoning teach the model to skip it.
 */
final class ThinkingChoiceRule {
    /**
     * @param mode {@code AUTO} to keep the template's
     * @param lines the reason and the warnings
     */
    record Choice(Thinking mode, List<String> lines) {}

    private ThinkingChoiceRule() {}

    /**
     * @param current the template's mode with the user's setting, or {@code AUTO} if it has none
     * @param dropsReasoning whether that template closes the reasoning block in its prompt
     * @param isSet whether the user has set the mode
     */
    static Choice choose(ReasoningCounts rows, Thinking current, boolean dropsReasoning, boolean isSet) {
        boolean turnsOn = !isSet && current == Thinking.OFF && rows.with() > 0;
        if (!isSet && current == Thinking.ON && rows.with() == 0 && rows.without() > 0) {
            return new Choice(
                    Thinking.OFF,
                    List.of("Think:  off, because no answer has reasoning; --thinking on keeps the model's default"));
        }
        List<String> lines = new ArrayList<>();
        String share =
                String.format(Locale.ROOT, "%,d of %,d rows have reasoning", rows.with(), rows.with() + rows.without());
        if (turnsOn) {
            lines.add("Think:  on, because " + share + "; --thinking off drops it");
        }
        if (dropsReasoning && !turnsOn) {
            if (rows.with() > 0) {
                lines.add("warning: " + share + ", and none of it is learnt");
            }
        } else if (rows.with() > 0 && rows.without() > 0) {
            lines.add(String.format(
                    Locale.ROOT,
                    "warning: %s, and %,d have none. Each is learnt as it is, so the model may skip its reasoning",
                    share,
                    rows.without()));
        } else if (current == Thinking.ON && rows.without() > 0) {
            lines.add("warning: thinking is on, but no answer has reasoning, so the model learns to skip it; give"
                    + " --thinking off");
        }
        return new Choice(turnsOn ? Thinking.ON : Thinking.AUTO, lines);
    }
}
