package org.steelworks.eval.task.answer;

import org.steelworks.text.chat.Reasoning;
import org.steelworks.text.chat.ReasoningTags;

/** Strips the reasoning block from a model output or a reference answer before they are compared. */
public final class FinalAnswer {
    private FinalAnswer() {}

    /**
     * Returns the text after the reasoning, or empty if the reasoning never ends. Accepts a lone closing tag, which is
     * common in data collected from DeepSeek-R1.
     */
    public static String of(String text) {
        int close = text.indexOf(Reasoning.CLOSE);
        boolean lacksOpening = close >= 0 && text.lastIndexOf(Reasoning.OPEN, close) < 0;
        return Reasoning.split(text, lacksOpening).answer();
    }

    /** Like {@link #of(String)}, for a text by or for a model with these tags. */
    public static String of(String text, ReasoningTags modelTags) {
        ReasoningTags tags = modelTags.in(text);
        return tags == ReasoningTags.ANGLE
                ? of(text)
                : Reasoning.split(text, false, tags).answer();
    }

    /**
     * Prepends the opening tag if it was part of the prompt, so that the output can be parsed on its own.
     *
     * @param startsInReasoning whether the prompt has opened the reasoning block
     */
    public static String withOpeningTag(String output, boolean startsInReasoning, ReasoningTags modelTags) {
        ReasoningTags tags = modelTags.in("", startsInReasoning);
        return startsInReasoning && !tags.areAtStartOf(output) ? tags.open() + "\n" + output : output;
    }
}
