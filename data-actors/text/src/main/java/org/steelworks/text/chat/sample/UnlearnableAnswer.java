package org.steelworks.text.chat.sample;

import com.fasterxml.jackson.databind.node.TextNode;
import org.steelworks.text.chat.template.value.MarkedText;

/** Thrown if a chat template's rendering of an assistant turn cannot be split into a prompt and a training target. */
public final class UnlearnableAnswer extends RuntimeException {
    private static final int EXCERPT_LENGTH = 160;

    /**
     * @param prompt the generation prompt, or a suffix of it
     * @param renderedWithAnswer the rendering that includes the assistant turn, starting at the same offset
     */
    UnlearnableAnswer(String reason, MarkedText prompt, MarkedText renderedWithAnswer) {
        super(
                reason + ": the prompt ends with " + quoted(prompt) + ", and with the answer the template writes "
                        + quoted(renderedWithAnswer),
                null,
                false,
                false);
    }

    private static String quoted(MarkedText text) {
        String plainText = text.toString();
        return TextNode.valueOf(
                        text.codePointCount() <= 2 * EXCERPT_LENGTH
                                ? plainText
                                : plainText.substring(0, text.offsetOf(EXCERPT_LENGTH)) + "…"
                                        + plainText.substring(text.offsetOf(text.codePointCount() - EXCERPT_LENGTH)))
                .toString();
    }
}
