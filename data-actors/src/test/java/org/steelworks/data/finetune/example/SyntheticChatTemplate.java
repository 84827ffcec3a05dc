package org.steelworks.data.finetune.example;

import java.util.List;

/**
 * Synthetic chat templates that reproduce quirks of real ones. Each also has a Java reference implementation that
 * produces the expected prompts and targets.
 */
enum SyntheticChatTemplate {
    /** Never changes an earlier turn. */
    STABLE("{{ m.content }}", "", ""),
    /** Adds a think block to the last assistant turn and strips it from earlier turns. */
    BLOCK_IN_LAST(
            "{% if loop.last and '</think>' not in m.content %}<think>\n\n</think>\n\n{% endif %}{{ m.content if loop.last else m.content.split('</think>\n\n')[-1] }}",
            "", "") {
        @Override
        String renderInHistory(Message answer) {
            return answer.text();
        }

        @Override
        String renderAsTarget(Message answer) {
            return "<think>\n" + answer.reasoning() + "\n</think>\n\n" + answer.text();
        }
    },
    /** Strips all reasoning, and ends the generation prompt with an opening think tag. */
    OPENS_BLOCK("{{ m.content.split('</think>\n\n')[-1] }}", "", "<think>\n") {
        @Override
        String renderInHistory(Message answer) {
            return answer.text();
        }

        @Override
        String renderAsTarget(Message answer) {
            return answer.reasoning() + "\n</think>\n\n" + answer.text();
        }

        @Override
        String generationPrefix(List<Message> history) {
            return "<think>\n";
        }
    },
    /** Disables thinking by ending the generation prompt with an empty think block. */
    CLOSES_BLOCK("{{ m.content }}", "", "<think></think>") {
        @Override
        String renderAsTarget(Message answer) {
            return answer.text();
        }

        @Override
        String generationPrefix(List<Message> history) {
            return "<think></think>";
        }
    },
    /** Prefixes the last message with "Now: " unless it is an assistant turn. */
    MARKS_LAST("{{ m.content }}", "{% if loop.last %}Now: {% endif %}", "") {
        @Override
        String messagePrefix(List<Message> messages, int index) {
            return index == messages.size() - 1 ? "Now: " : "";
        }
    },
    /**
     * Like {@link #MARKS_LAST}, but only if the message ends in "7". This can occur at any turn of a long conversation.
     */
    MARKS_SOME("{{ m.content }}", "{% if loop.last and m.content.endswith('7') %}Now: {% endif %}", "") {
        @Override
        String messagePrefix(List<Message> messages, int index) {
            return index == messages.size() - 1 && messages.get(index).text().endsWith("7") ? "Now: " : "";
        }
    },
    /**
     * Prefixes non-assistant messages with their position, so rendering only a window of a long conversation gives the
     * wrong text.
     */
    NUMBERS("{{ m.content }}", "{{ loop.index }}. ", "") {
        @Override
        String messagePrefix(List<Message> messages, int index) {
            return (index + 1) + ". ";
        }
    };

    final String jinja;

    /** @param level the argument of the message's tool call, or -1 if there is no tool call */
    record Message(String role, String text, String reasoning, int level) {
        String content() {
            return reasoning.isEmpty() ? text : "<think>\n" + reasoning + "\n</think>\n\n" + text;
        }

        String toolCall() {
            return level < 0 ? "" : "<call>{\"name\": \"lamp\", \"arguments\": {\"level\": " + level + "}}</call>";
        }
    }

    SyntheticChatTemplate(String answer, String messagePrefix, String generationPrefix) {
        jinja = "{% for m in messages %}<|im_start|>{{ m.role }}\n{% if m.role == 'assistant' %}" + answer
                + "{% for c in m.tool_calls %}<call>{{ c.function | tojson }}</call>{% endfor %}{% else %}"
                + messagePrefix
                + "{{ m.content }}{% endif %}<|im_end|>\n{% endfor %}{% if add_generation_prompt %}<|im_start|>assistant\n"
                + generationPrefix + "{% endif %}";
    }

    String renderInHistory(Message answer) {
        return answer.content();
    }

    String renderAsTarget(Message answer) {
        return answer.content();
    }

    String messagePrefix(List<Message> messages, int index) {
        return "";
    }

    String generationPrefix(List<Message> history) {
        return "";
    }

    String prompt(List<Message> history) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < history.size(); i++) {
            Message message = history.get(i);
            String body = message.role().equals("assistant")
                    ? renderInHistory(message) + message.toolCall()
                    : messagePrefix(history, i) + message.text();
            text.append("<|im_start|>" + message.role() + "\n" + body + "<|im_end|>\n");
        }
        return text + "<|im_start|>assistant\n" + generationPrefix(history);
    }

    String target(Message answer) {
        return renderAsTarget(answer) + answer.toolCall() + "<|im_end|>";
    }
}
