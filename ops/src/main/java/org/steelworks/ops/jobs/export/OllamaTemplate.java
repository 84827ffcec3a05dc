package org.steelworks.ops.jobs.export;

import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.OwnTemplate;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.chat.template.value.UnknownConstruct;

/**
 * Translates a Jinja chat template into Ollama's Go template language. It renders sample conversations, takes the text
 * between their messages, and checks that this text also explains longer conversations. Pure.
 */
final class OllamaTemplate {

    private static final ChatMessage SYSTEM = new ChatMessage("system", "Sample0system");
    private static final List<ChatMessage> TURNS = IntStream.range(0, 5)
            .mapToObj(turn -> new ChatMessage(turn % 2 == 0 ? "user" : "assistant", "Sample0turn" + turn))
            .toList();
    private static final Pattern CONTENT = Pattern.compile("Sample0(system|turn\\d)");
    /** Characters with a meaning in a Modelfile or Go template, and those that Ollama's parser drops. */
    private static final Pattern UNSAFE = Pattern.compile("[{\"\\p{C}\\p{Z}&&[^ \\n]]");

    private final OwnTemplate template;
    private final String bos;
    private final LocalDateTime now;

    private OllamaTemplate(OwnTemplate template, String bos, LocalDateTime now) {
        this.template = template;
        this.bos = bos;
        this.now = now;
    }

    /**
     * The Go template; empty if the text between messages is not fixed.
     *
     * @param bos text of the BOS token that Ollama adds by itself, or the empty string
     * @param now for templates that include the date
     */
    static Optional<String> of(OwnTemplate template, String bos, LocalDateTime now) {
        try {
            return new OllamaTemplate(template, bos, now).translate();
        } catch (RefusedConversation | UnknownConstruct e) {
            return Optional.empty();
        }
    }

    private Optional<String> translate() {
        List<String> gaps = gaps(TURNS.subList(0, 3));
        if (gaps.size() != 4 || !explains(gaps, List.of(), gaps.subList(0, 1))) {
            return Optional.empty();
        }
        String start = literal(gaps.get(0));
        List<String> system = systemGaps();
        if (!system.isEmpty()) {
            if (system.size() != 3 || !explains(gaps, List.of(SYSTEM), system.subList(0, 2))) {
                return Optional.empty();
            }
            start = "{{ if .System }}" + literal(system.get(0)) + "{{ .System }}" + literal(system.get(1))
                    + "{{ else }}" + start + "{{ end }}";
        }
        return Optional.of(start
                + "{{ range $i, $m := .Messages }}{{ $last := eq (len (slice $.Messages $i)) 1 }}"
                + "{{ if eq .Role \"user\" }}{{ .Content }}{{ if $last }}" + literal(gaps.get(3))
                + "{{ else }}" + literal(gaps.get(1)) + "{{ end }}"
                + "{{ else if eq .Role \"assistant\" }}{{ .Content }}{{ if not $last }}" + literal(gaps.get(2))
                + "{{ end }}{{ end }}{{ end }}");
    }

    /** Empty if the template takes no system message. */
    private List<String> systemGaps() {
        try {
            return gaps(List.of(SYSTEM, TURNS.get(0)));
        } catch (RefusedConversation e) {
            return List.of();
        }
    }

    /** Whether conversations of one and three questions consist of {@code start} and the gaps of two questions. */
    private boolean explains(List<String> gaps, List<ChatMessage> system, List<String> start) {
        StringBuilder expected = new StringBuilder(start.get(0));
        system.forEach(message -> expected.append(message.content()).append(start.get(1)));
        List<ChatMessage> conversation = new ArrayList<>(system);
        for (ChatMessage turn : TURNS) {
            boolean user = turn.role().equals("user");
            conversation.add(turn);
            expected.append(turn.content());
            if (user && !render(conversation).equals(expected + gaps.get(3))) {
                return false;
            }
            expected.append(gaps.get(user ? 1 : 2));
        }
        return true;
    }

    /** The text before, between and after the messages. */
    private List<String> gaps(List<ChatMessage> conversation) {
        return List.of(CONTENT.split(render(conversation), -1));
    }

    private String render(List<ChatMessage> conversation) {
        String prompt = template.write(conversation, true, now).toString();
        return prompt.startsWith(bos) ? prompt.substring(bos.length()) : prompt;
    }

    private static String literal(String text) {
        return UNSAFE.matcher(text)
                .replaceAll(found -> Matcher.quoteReplacement(
                        "{{ \"\\U%08x\" }}".formatted(found.group().codePointAt(0))));
    }
}
