package org.steelworks.ops.run.export;

import static org.steelworks.ops.run.export.GoTemplate.EMPTY;
import static org.steelworks.ops.run.export.GoTemplate.LAST;
import static org.steelworks.ops.run.export.GoTemplate.join;
import static org.steelworks.ops.run.export.GoTemplate.text;
import static org.steelworks.ops.run.export.SampleText.commonPrefix;
import static org.steelworks.ops.run.export.SampleText.commonSuffix;
import static org.steelworks.ops.run.export.SampleText.require;
import static org.steelworks.ops.run.export.SampleText.withoutPrefix;
import static org.steelworks.ops.run.export.SampleText.withoutSuffix;

import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.steelworks.ops.run.export.ChatSample.Slot;
import org.steelworks.ops.run.export.GoTemplate.Condition;
import org.steelworks.text.chat.ModelTemplate;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.chat.template.value.UnknownConstruct;

/**
 * Translates a Jinja chat template into Ollama's Go template language. It renders probe conversations, extracts the
 * prefix and suffix of each message type, and validates the result on further conversations. Each message emits its own
 * prefix, because Ollama drops the oldest messages of a long chat. Pure.
 */
final class OllamaTemplate {

    private static final ChatSample PLAIN = new ChatSample("uau", false, 0);
    /** A probe with two tools, which reveals the separator between tool definitions. */
    private static final ChatSample WITH_TOOLS = new ChatSample("uau", false, 2);

    private static final List<String> CHECKED_CHATS = List.of("u", "uau", "uauauau");
    private static final List<String> CHECKED_CALLS = List.of("ucr", "ubr", "udrr", "ucrcr", "uaucr", "udrraubrau");
    private static final Pattern TOOL_WORDS = Pattern.compile("\\b(tools|tool_calls)\\b");
    private static final Pattern REASONING_WORDS = Pattern.compile("</think>|reasoning_content|enable_thinking");

    private final ModelTemplate template;
    private final String bos;
    private final LocalDateTime now;
    private final boolean tools;
    private final boolean system;
    private final String userOpening;
    private final String userClosing;
    private final String answerOpening;
    private final String answerClosing;

    private OllamaTemplate(ModelTemplate template, String bos, LocalDateTime now, boolean tools) {
        this.template = template;
        this.bos = bos;
        this.now = now;
        this.tools = tools;
        system = accepted(new ChatSample("u", true, 0))
                .filter(prompt -> prompt.text().contains(Slot.SYSTEM.marker(0)))
                .isPresent();

        SampleText chat = prompt(PLAIN.with("uauau"));
        String toAnswer = chat.user(0).until(chat.answer(1));
        userClosing =
                commonPrefix(toAnswer, render(PLAIN.with("u"), false).user(0).after());
        answerOpening = withoutPrefix(toAnswer, userClosing);

        String toUser = chat.answer(1).until(chat.user(2));
        String rest = withoutPrefix(
                toUser,
                commonPrefix(toUser, render(PLAIN.with("ua"), false).answer(1).after()));
        // Text that does not precede the first user message is treated as part of the preceding assistant turn's
        // suffix.
        userOpening = chat.user(0).before().contains(rest)
                ? rest
                : commonSuffix(rest, chat.user(0).before());
        answerClosing = withoutSuffix(toUser, userOpening);
    }

    /**
     * Returns the Go template, or empty if the delimiters between messages are not constant.
     *
     * @param jinja the source of {@code template}
     * @param bos the text of the BOS token that Ollama prepends, or an empty string
     * @param now the current time, for templates that include the date
     * @param notes receives a warning for each feature that the translation omits
     */
    static Optional<String> of(
            ModelTemplate template, String jinja, String bos, LocalDateTime now, Consumer<String> notes) {
        boolean hasTools = TOOL_WORDS.matcher(jinja).find();
        for (boolean tools : hasTools ? List.of(true, false) : List.of(false)) {
            try {
                OllamaTemplate translation = new OllamaTemplate(template, bos, now, tools);
                String source = translation.translate();
                translation.omissions(jinja).forEach(notes);
                return Optional.of(source);
            } catch (RefusedConversation | UnknownConstruct | SampleText.Mismatch e) {
                // Translation may still succeed without tool support.
            }
        }
        return Optional.empty();
    }

    private List<String> omissions(String jinja) {
        List<String> notes = new ArrayList<>();
        if (!tools && TOOL_WORDS.matcher(jinja).find()) {
            notes.add("the Modelfile leaves out tools, because their format could not be translated for Ollama:"
                    + " add them to its TEMPLATE, or use llama.cpp");
        }
        if (!system) {
            notes.add("the Modelfile leaves out system messages, because the chat template has no place for them");
        }
        if (REASONING_WORDS.matcher(jinja).find()) {
            notes.add("the Modelfile treats reasoning as part of the answer, and leaves out Ollama's think option");
        }
        return notes;
    }

    private String translate() {
        GoTemplate user = join(
                byRequest(GoTemplate.TOOLS, GoTemplate.SYSTEM, this::openUser),
                text(Slot.USER.marker(0)),
                LAST.choose(text(prompt(PLAIN).user(2).after()), text(userClosing)));
        // Omit the suffix of a final assistant message, because Ollama continues generating it.
        GoTemplate answer = join(
                GoTemplate.FIRST.choose(
                        GoTemplate.SYSTEM.choose(openGreeting(system), openGreeting(false)), text(answerOpening)),
                text(Slot.ANSWER.marker(0)),
                LAST.choose(EMPTY, text(answerClosing)));
        GoTemplate translated = join(
                byRequest(
                        GoTemplate.atTop(GoTemplate.TOOLS),
                        GoTemplate.atTop(GoTemplate.SYSTEM),
                        request -> withToolLoop(head(request))),
                GoTemplate.eachMessage(join(
                        GoTemplate.forRole("user", user),
                        GoTemplate.forRole("assistant", tools ? GoTemplate.CALLS.choose(calls(), answer) : answer),
                        GoTemplate.forRole("tool", tools ? result() : EMPTY))));
        require(!ChatSample.hasUnmarkedValue(translated.source()));
        check(translated, CHECKED_CHATS, 0);
        if (tools) {
            require(prompt(WITH_TOOLS).hasTools());
            check(translated, CHECKED_CHATS, 1);
            check(translated, CHECKED_CALLS, 3);
        }
        return translated.source();
    }

    private void check(GoTemplate translated, List<String> conversations, int toolCount) {
        for (String turns : conversations) {
            for (ChatSample sample :
                    List.of(new ChatSample(turns, false, toolCount), new ChatSample(turns, system, toolCount))) {
                accepted(sample)
                        .ifPresent(expected -> require(translated.render(sample).equals(expected.text())));
            }
        }
    }

    /** Builds a fragment that branches on whether the request has tools and a system message. */
    private GoTemplate byRequest(Condition hasTools, Condition hasSystem, Function<ChatSample, GoTemplate> part) {
        Function<ChatSample, GoTemplate> bySystem = sample -> hasSystem.choose(
                part.apply(new ChatSample(sample.turns(), system, sample.tools())), part.apply(sample));
        return hasTools.choose(bySystem.apply(tools ? WITH_TOOLS : PLAIN), bySystem.apply(PLAIN));
    }

    /** Returns the text before the first user message's prefix. */
    private String head(ChatSample request) {
        String start = prompt(request).user(0).before();
        return start.contains(userOpening) ? start.substring(0, start.lastIndexOf(userOpening)) : start;
    }

    /**
     * Builds the prefix of a user message. Llama inserts the system prompt or the tools into the first user message,
     * and Mistral into the last.
     */
    private GoTemplate openUser(ChatSample request) {
        String first = withoutPrefix(prompt(request).user(0).before(), head(request));
        GoTemplate earlier = GoTemplate.FIRST_USER.choose(withToolLoop(first), text(userOpening));
        String last = secondUserOpening(request);
        String beforeCall = tools ? secondUserOpening(request.with("uaucr")) : last;
        return last.equals(userOpening) && beforeCall.equals(userOpening)
                ? earlier
                : GoTemplate.LAST_USER.choose(LAST.choose(withToolLoop(last), withToolLoop(beforeCall)), earlier);
    }

    /**
     * Builds the prefix of an assistant message that starts the conversation. Falls back to the normal assistant prefix
     * if the template does not support that case.
     */
    private GoTemplate openGreeting(boolean afterSystem) {
        ChatSample sample = new ChatSample("au", afterSystem, 0);
        String head = head(sample.with(PLAIN.turns()));
        return text(accepted(sample)
                .filter(chat -> chat.text().contains(Slot.ANSWER.marker(0)))
                .map(chat -> chat.answer(0).before())
                .filter(start -> start.startsWith(head))
                .map(start -> withoutPrefix(start, head))
                .orElse(answerOpening));
    }

    private String secondUserOpening(ChatSample sample) {
        SampleText chat = prompt(sample);
        return withoutPrefix(chat.answer(1).until(chat.user(2)), answerClosing);
    }

    private static GoTemplate withToolLoop(String part) {
        SampleText list = new SampleText(part);
        if (!list.hasTools()) {
            return text(part);
        }
        SampleText.Item first = list.tool(0);
        return join(
                text(first.before()),
                GoTemplate.eachTool(first.text(), first.until(list.tool(1))),
                text(list.tool(1).after()));
    }

    private GoTemplate calls() {
        SampleText bare = prompt(WITH_TOOLS.with("ucr"));
        SampleText withText = prompt(WITH_TOOLS.with("ubr"));
        // Ollama looks for the name and a JSON object in what the model generates
        require(bare.text().contains(Slot.CALL_NAME.marker(0)) && bare.text().contains(Slot.ARGUMENTS.marker(0)));
        String opening = withoutPrefix(bare.user(0).until(bare.call(0)), userClosing);
        String openingWithText = withoutPrefix(withText.user(0).until(withText.call(0)), userClosing);
        // Ollama detects a tool call by its opening tag, so the tag must contain only text that the model generates.
        String generated = withoutPrefix(
                bare.user(0).after(),
                commonPrefix(bare.user(0).after(), prompt(PLAIN).user(2).after()));
        String tag = commonSuffix(new SampleText(generated).call(0).before(), commonSuffix(opening, openingWithText));
        // if a message may have only one call, each call becomes a message
        String separator = accepted(WITH_TOOLS.with("udrr"))
                .map(two -> two.call(0).until(two.call(1)))
                .orElse(callClosing() + opening);
        return join(
                GoTemplate.CONTENT.choose(text(withoutSuffix(openingWithText, tag)), text(withoutSuffix(opening, tag))),
                GoTemplate.eachCall(tag, bare.call(0).text(), separator),
                text(callClosing()));
    }

    private String callClosing() {
        SampleText chat = prompt(WITH_TOOLS.with("ucr"));
        return commonPrefix(
                chat.call(0).until(chat.result(2)),
                render(WITH_TOOLS.with("uc"), false).call(0).after());
    }

    private GoTemplate result() {
        SampleText chat = prompt(WITH_TOOLS.with("ucrau"));
        String opening = withoutPrefix(chat.call(0).until(chat.result(2)), callClosing());
        String closing = withoutSuffix(chat.result(2).until(chat.answer(3)), answerOpening);
        String separator = accepted(WITH_TOOLS.with("udrr"))
                .map(two -> two.result(2).until(two.result(3)))
                .orElse(closing + opening);
        return join(
                GoTemplate.AFTER_RESULT.choose(text(separator), text(opening)),
                text(chat.result(2).text()),
                LAST.choose(
                        text(prompt(WITH_TOOLS.with("ucr")).result(2).after()),
                        GoTemplate.BEFORE_RESULT.choose(EMPTY, text(closing))));
    }

    /** Renders the prompt, or returns empty if the template rejects the conversation. */
    private Optional<SampleText> accepted(ChatSample sample) {
        try {
            return Optional.of(prompt(sample));
        } catch (RefusedConversation e) {
            return Optional.empty();
        }
    }

    private SampleText prompt(ChatSample sample) {
        return render(sample, true);
    }

    private SampleText render(ChatSample sample, boolean isPrompt) {
        String output = template.write(sample.request(), isPrompt, now).toString();
        return new SampleText(sample.withMarkers(output.startsWith(bos) ? output.substring(bos.length()) : output));
    }
}
