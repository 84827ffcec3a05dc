package org.steelworks.text.chat;

/**
 * A model's output, divided into the reasoning block at its start and the answer after that block.
 *
 * @param text the reasoning without its tags and surrounding white space; empty if there is none
 * @param answer empty if the block was never closed
 */
public record Reasoning(String text, String answer) {
    public static final String OPEN = "<think>";
    public static final String CLOSE = "</think>";

    /** Returns whether a prompt ends with an opening tag, so that the output starts inside the reasoning block. */
    public static boolean endsWithOpenTag(String prompt) {
        String text = prompt.stripTrailing();
        return text.endsWith(OPEN) || text.endsWith(ReasoningTags.CHANNEL.open());
    }

    /** @param startsInReasoning whether the prompt has opened the block */
    public static Reasoning split(String output, boolean startsInReasoning) {
        return split(output, startsInReasoning, ReasoningTags.ANGLE);
    }

    /** Like {@link #split(String, boolean)}, for a block in these tags. */
    public static Reasoning split(String output, boolean startsInReasoning, ReasoningTags tags) {
        String rest = output.stripLeading();
        if (rest.startsWith(tags.open())) {
            rest = rest.substring(tags.open().length());
        } else if (!startsInReasoning) {
            return new Reasoning("", output);
        }
        int end = rest.indexOf(tags.close());
        return end < 0
                ? new Reasoning(rest.strip(), "")
                : new Reasoning(
                        rest.substring(0, end).strip(),
                        rest.substring(end + tags.close().length()).stripLeading());
    }
}
