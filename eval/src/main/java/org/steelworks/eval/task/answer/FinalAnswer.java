package org.steelworks.eval.task.answer;

import org.steelworks.text.chat.Reasoning;

/** The part of an output or a reference that is compared: the text after its reasoning. */
public final class FinalAnswer {
    private FinalAnswer() {}

    /** Empty if the reasoning never ends. Data that was collected from DeepSeek-R1 often has only the closing tag. */
    public static String of(String text) {
        int close = text.indexOf(Reasoning.CLOSE);
        boolean lacksOpening = close >= 0 && text.lastIndexOf(Reasoning.OPEN, close) < 0;
        return Reasoning.split(text, lacksOpening).answer();
    }

    /**
     * An output that can be read without its prompt.
     *
     * @param startsInside whether the prompt has opened the reasoning block
     */
    public static String withOpeningTag(String output, boolean startsInside) {
        return startsInside && !output.stripLeading().startsWith(Reasoning.OPEN)
                ? Reasoning.OPEN + "\n" + output
                : output;
    }
}
