package org.steelworks.text.chat;

import java.util.List;
import java.util.Optional;
import org.steelworks.text.chat.template.value.RefusedConversation;

/**
 * Decides whether a model's chat template, which is a program, writes the format of {@link ChatTemplate}: by what it makes of
 * a few conversations, whatever its words are. Then it need not run for each of them.
 */
public final class ChatMlRule {
    private static final ChatMessage USER = new ChatMessage("user", " One,\ntwo ");
    private static final ChatMessage SYSTEM = new ChatMessage("system", " Be brief. ");
    /** Many templates leave out what a model thought before it answered. */
    private static final ChatMessage ASSISTANT = new ChatMessage("assistant", " <think>\nHm.\n</think>\n\nThree. ");

    private static final List<List<ChatMessage>> CONVERSATIONS = List.of(
            List.of(USER),
            List.of(SYSTEM, USER),
            List.of(USER, ASSISTANT),
            List.of(USER, ASSISTANT, USER, USER, SYSTEM),
            List.of(SYSTEM, SYSTEM, ASSISTANT, new ChatMessage("tool", "4"), new ChatMessage("other", "5"), USER));

    private ChatMlRule() {}

    /** The format with the default system message that the template has, or nothing where it writes another one. */
    public static Optional<ChatTemplate> decide(OwnTemplate template) {
        if (template.program().asksForTime()) {
            return Optional.empty();
        }
        try {
            ChatTemplate format = new ChatTemplate(system(render(template, CONVERSATIONS.get(0))));
            return Optional.of(format).filter(known -> CONVERSATIONS.stream()
                    .allMatch(conversation -> render(template, conversation).equals(known.prompt(conversation))));
        } catch (RefusedConversation e) {
            return Optional.empty();
        }
    }

    private static String render(OwnTemplate template, List<ChatMessage> conversation) {
        return template.write(conversation, true, OwnTemplate.ANY_DAY).toString();
    }

    /** What the template puts in front of a conversation without system message, or null. */
    private static String system(String written) {
        String begin = ChatTemplate.START + "system\n";
        int end = written.indexOf(ChatTemplate.END);
        return written.startsWith(begin) && end > 0 ? written.substring(begin.length(), end) : null;
    }
}
