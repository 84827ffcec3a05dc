package org.steelworks.ops.run.export;

import static org.steelworks.ops.run.export.GoTemplate.EMPTY;
import static org.steelworks.ops.run.export.GoTemplate.LAST;
import static org.steelworks.ops.run.export.GoTemplate.join;
import static org.steelworks.ops.run.export.GoTemplate.text;
import static org.steelworks.ops.run.export.ProbeConversation.Turn.ANSWER;
import static org.steelworks.ops.run.export.ProbeConversation.Turn.ANSWER_AND_CALL;
import static org.steelworks.ops.run.export.ProbeConversation.Turn.CALL;
import static org.steelworks.ops.run.export.ProbeConversation.Turn.RESULT;
import static org.steelworks.ops.run.export.ProbeConversation.Turn.TWO_CALLS;
import static org.steelworks.ops.run.export.ProbeConversation.Turn.USER;
import static org.steelworks.ops.run.export.RenderedSample.commonPrefix;
import static org.steelworks.ops.run.export.RenderedSample.commonSuffix;
import static org.steelworks.ops.run.export.RenderedSample.require;
import static org.steelworks.ops.run.export.RenderedSample.withoutPrefix;
import static org.steelworks.ops.run.export.RenderedSample.withoutSuffix;

import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.steelworks.ops.run.export.GoTemplate.Condition;
import org.steelworks.ops.run.export.ProbeConversation.Slot;
import org.steelworks.ops.run.export.ProbeConversation.Turn;
import org.steelworks.text.chat.ModelTemplate;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.chat.template.value.UnknownConstruct;

/**
 * Translates a Jinja chat template into Ollama's Go template language. It renders probe conversations, extracts the
 * prefix and suffix of each message type, and validates the result on further conversations. Each message emits its own
 * prefix, because Ollama drops the oldest messages of a long chat. Pure.
 */
final class OllamaTemplate {

    private static final ProbeConversation PLAIN = new ProbeConversation(List.of(USER, ANSWER, USER), false, 0);
    /** A probe with two tools, which reveals the separator between tool definitions. */
    private static final ProbeConversation WITH_TOOLS = new ProbeConversation(List.of(USER, ANSWER, USER), false, 2);

    private static final List<List<Turn>> CHECKED_CHATS = List.of(
            List.of(USER), List.of(USER, ANSWER, USER), List.of(USER, ANSWER, USER, ANSWER, USER, ANSWER, USER));
    private static final List<List<Turn>> CHECKED_CALLS = List.of(
            List.of(USER, CALL, RESULT),
            List.of(USER, ANSWER_AND_CALL, RESULT),
            List.of(USER, TWO_CALLS, RESULT, RESULT),
            List.of(USER, CALL, RESULT, CALL, RESULT),
            List.of(USER, ANSWER, USER, CALL, RESULT),
            List.of(USER, TWO_CALLS, RESULT, RESULT, ANSWER, USER, ANSWER_AND_CALL, RESULT, ANSWER, USER));
    private static final Pattern TOOL_WORDS = Pattern.compile("\\b(tools|tool_calls)\\b");
    private static final Pattern REASONING_WORDS = Pattern.compile("</think>|reasoning_content|enable_thinking");

    private final ModelTemplate template;
    private final String bos;
    private final LocalDateTime now;
    private final boolean includeTools;
    private final boolean supportsSystem;
    private final String userPrefix;
    private final String userSuffix;
    private final String assistantPrefix;
    private final String assistantSuffix;

    private OllamaTemplate(ModelTemplate template, String bos, LocalDateTime now, boolean includeTools) {
        this.template = template;
        this.bos = bos;
        this.now = now;
        this.includeTools = includeTools;
        supportsSystem = tryRender(new ProbeConversation(List.of(USER), true, 0))
                .filter(prompt -> prompt.text().contains(Slot.SYSTEM.marker(0)))
                .isPresent();

        RenderedSample chat = prompt(PLAIN.withTurns(USER, ANSWER, USER, ANSWER, USER));
        String userToAssistant = chat.user(0).textUntil(chat.assistant(1));
        userSuffix = commonPrefix(
                userToAssistant, render(PLAIN.withTurns(USER), false).user(0).after());
        assistantPrefix = withoutPrefix(userToAssistant, userSuffix);

        String assistantToUser = chat.assistant(1).textUntil(chat.user(2));
        String rest = withoutPrefix(
                assistantToUser,
                commonPrefix(
                        assistantToUser,
                        render(PLAIN.withTurns(USER, ANSWER), false)
                                .assistant(1)
                                .after()));
        // Text that does not precede the first user message is treated as part of the preceding assistant turn's
        // suffix.
        userPrefix = chat.user(0).before().contains(rest)
                ? rest
                : commonSuffix(rest, chat.user(0).before());
        assistantSuffix = withoutSuffix(assistantToUser, userPrefix);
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
        for (boolean includeTools : hasTools ? List.of(true, false) : List.of(false)) {
            try {
                OllamaTemplate translation = new OllamaTemplate(template, bos, now, includeTools);
                String source = translation.translate();
                translation.omissions(jinja).forEach(notes);
                return Optional.of(source);
            } catch (RefusedConversation | UnknownConstruct | RenderedSample.Mismatch e) {
                // Translation may still succeed without tool support.
            }
        }
        return Optional.empty();
    }

    private List<String> omissions(String jinja) {
        List<String> notes = new ArrayList<>();
        if (!includeTools && TOOL_WORDS.matcher(jinja).find()) {
            notes.add("the Modelfile leaves out tools, because their format could not be translated for Ollama:"
                    + " add them to its TEMPLATE, or use llama.cpp");
        }
        if (!supportsSystem) {
            notes.add("the Modelfile leaves out system messages, because the chat template has no place for them");
        }
        if (REASONING_WORDS.matcher(jinja).find()) {
            notes.add("the Modelfile treats reasoning as part of the answer, and leaves out Ollama's think option");
        }
        return notes;
    }

    private String translate() {
        GoTemplate user = join(
                branchOnRequest(GoTemplate.TOOLS, GoTemplate.SYSTEM, this::userPrefixTemplate),
                text(Slot.USER.marker(0)),
                LAST.ifElse(text(prompt(PLAIN).user(2).after()), text(userSuffix)));
        // Omit the suffix of a final assistant message, because Ollama continues generating it.
        GoTemplate assistant = join(
                GoTemplate.FIRST.ifElse(
                        GoTemplate.SYSTEM.ifElse(leadingAssistantPrefix(supportsSystem), leadingAssistantPrefix(false)),
                        text(assistantPrefix)),
                text(Slot.ANSWER.marker(0)),
                LAST.ifElse(EMPTY, text(assistantSuffix)));
        GoTemplate translated = join(
                branchOnRequest(
                        GoTemplate.atTopLevel(GoTemplate.TOOLS),
                        GoTemplate.atTopLevel(GoTemplate.SYSTEM),
                        request -> withToolLoop(preamble(request))),
                GoTemplate.eachMessage(join(
                        GoTemplate.forRole("user", user),
                        GoTemplate.forRole(
                                "assistant",
                                includeTools ? GoTemplate.CALLS.ifElse(toolCallTemplate(), assistant) : assistant),
                        GoTemplate.forRole("tool", includeTools ? toolResultTemplate() : EMPTY))));
        require(!ProbeConversation.hasUnmarkedValue(translated.source()));
        check(translated, CHECKED_CHATS, 0);
        if (includeTools) {
            require(prompt(WITH_TOOLS).hasTools());
            check(translated, CHECKED_CHATS, 1);
            check(translated, CHECKED_CALLS, 3);
        }
        return translated.source();
    }

    private void check(GoTemplate translated, List<List<Turn>> conversations, int toolCount) {
        for (List<Turn> turns : conversations) {
            for (ProbeConversation sample : List.of(
                    new ProbeConversation(turns, false, toolCount),
                    new ProbeConversation(turns, supportsSystem, toolCount))) {
                tryRender(sample)
                        .ifPresent(expected -> require(translated.render(sample).equals(expected.text())));
            }
        }
    }

    /** Builds a fragment that branches on whether the request has tools and a system message. */
    private GoTemplate branchOnRequest(
            Condition hasTools, Condition hasSystem, Function<ProbeConversation, GoTemplate> part) {
        Function<ProbeConversation, GoTemplate> bySystem = sample -> hasSystem.ifElse(
                part.apply(new ProbeConversation(sample.turns(), supportsSystem, sample.tools())), part.apply(sample));
        return hasTools.ifElse(bySystem.apply(includeTools ? WITH_TOOLS : PLAIN), bySystem.apply(PLAIN));
    }

    /** Returns the text before the first user message's prefix. */
    private String preamble(ProbeConversation request) {
        String start = prompt(request).user(0).before();
        return start.contains(userPrefix) ? start.substring(0, start.lastIndexOf(userPrefix)) : start;
    }

    /**
     * Builds the prefix of a user message. Llama inserts the system prompt or the tools into the first user message,
     * and Mistral into the last.
     */
    private GoTemplate userPrefixTemplate(ProbeConversation request) {
        String first = withoutPrefix(prompt(request).user(0).before(), preamble(request));
        GoTemplate earlier = GoTemplate.FIRST_USER.ifElse(withToolLoop(first), text(userPrefix));
        String last = secondUserPrefix(request);
        String beforeCall = includeTools ? secondUserPrefix(request.withTurns(USER, ANSWER, USER, CALL, RESULT)) : last;
        return last.equals(userPrefix) && beforeCall.equals(userPrefix)
                ? earlier
                : GoTemplate.LAST_USER.ifElse(LAST.ifElse(withToolLoop(last), withToolLoop(beforeCall)), earlier);
    }

    /**
     * Builds the prefix of an assistant message that starts the conversation. Falls back to the normal assistant prefix
     * if the template does not support that case.
     */
    private GoTemplate leadingAssistantPrefix(boolean afterSystem) {
        ProbeConversation sample = new ProbeConversation(List.of(ANSWER, USER), afterSystem, 0);
        String preamble = preamble(new ProbeConversation(PLAIN.turns(), afterSystem, 0));
        return text(tryRender(sample)
                .filter(chat -> chat.text().contains(Slot.ANSWER.marker(0)))
                .map(chat -> chat.assistant(0).before())
                .filter(start -> start.startsWith(preamble))
                .map(start -> withoutPrefix(start, preamble))
                .orElse(assistantPrefix));
    }

    private String secondUserPrefix(ProbeConversation sample) {
        RenderedSample chat = prompt(sample);
        return withoutPrefix(chat.assistant(1).textUntil(chat.user(2)), assistantSuffix);
    }

    private static GoTemplate withToolLoop(String part) {
        RenderedSample list = new RenderedSample(part);
        if (!list.hasTools()) {
            return text(part);
        }
        RenderedSample.Span first = list.tool(0);
        return join(
                text(first.before()),
                GoTemplate.eachTool(first.text(), first.textUntil(list.tool(1))),
                text(list.tool(1).after()));
    }

    private GoTemplate toolCallTemplate() {
        RenderedSample callOnly = prompt(WITH_TOOLS.withTurns(USER, CALL, RESULT));
        RenderedSample withText = prompt(WITH_TOOLS.withTurns(USER, ANSWER_AND_CALL, RESULT));
        // Ollama looks for the name and a JSON object in what the model generates
        require(callOnly.text().contains(Slot.CALL_NAME.marker(0))
                && callOnly.text().contains(Slot.ARGUMENTS.marker(0)));
        String prefix = withoutPrefix(callOnly.user(0).textUntil(callOnly.toolCall(0)), userSuffix);
        String prefixWithText = withoutPrefix(withText.user(0).textUntil(withText.toolCall(0)), userSuffix);
        // Ollama detects a tool call by its opening tag, so the tag must contain only text that the model generates.
        String generated = withoutPrefix(
                callOnly.user(0).after(),
                commonPrefix(callOnly.user(0).after(), prompt(PLAIN).user(2).after()));
        String tag =
                commonSuffix(new RenderedSample(generated).toolCall(0).before(), commonSuffix(prefix, prefixWithText));
        // if a message may have only one call, each call becomes a message
        String separator = tryRender(WITH_TOOLS.withTurns(USER, TWO_CALLS, RESULT, RESULT))
                .map(twoCalls -> twoCalls.toolCall(0).textUntil(twoCalls.toolCall(1)))
                .orElse(toolCallSuffix() + prefix);
        return join(
                GoTemplate.CONTENT.ifElse(text(withoutSuffix(prefixWithText, tag)), text(withoutSuffix(prefix, tag))),
                GoTemplate.eachCall(tag, callOnly.toolCall(0).text(), separator),
                text(toolCallSuffix()));
    }

    private String toolCallSuffix() {
        RenderedSample chat = prompt(WITH_TOOLS.withTurns(USER, CALL, RESULT));
        return commonPrefix(
                chat.toolCall(0).textUntil(chat.toolResult(2)),
                render(WITH_TOOLS.withTurns(USER, CALL), false).toolCall(0).after());
    }

    private GoTemplate toolResultTemplate() {
        RenderedSample chat = prompt(WITH_TOOLS.withTurns(USER, CALL, RESULT, ANSWER, USER));
        String prefix = withoutPrefix(chat.toolCall(0).textUntil(chat.toolResult(2)), toolCallSuffix());
        String suffix = withoutSuffix(chat.toolResult(2).textUntil(chat.assistant(3)), assistantPrefix);
        String separator = tryRender(WITH_TOOLS.withTurns(USER, TWO_CALLS, RESULT, RESULT))
                .map(twoCalls -> twoCalls.toolResult(2).textUntil(twoCalls.toolResult(3)))
                .orElse(suffix + prefix);
        return join(
                GoTemplate.AFTER_TOOL_RESULT.ifElse(text(separator), text(prefix)),
                text(chat.toolResult(2).text()),
                LAST.ifElse(
                        text(prompt(WITH_TOOLS.withTurns(USER, CALL, RESULT))
                                .toolResult(2)
                                .after()),
                        GoTemplate.BEFORE_TOOL_RESULT.ifElse(EMPTY, text(suffix))));
    }

    /** Renders the prompt, or returns empty if the template rejects the conversation. */
    private Optional<RenderedSample> tryRender(ProbeConversation sample) {
        try {
            return Optional.of(prompt(sample));
        } catch (RefusedConversation e) {
            return Optional.empty();
        }
    }

    private RenderedSample prompt(ProbeConversation sample) {
        return render(sample, true);
    }

    private RenderedSample render(ProbeConversation sample, boolean addGenerationPrompt) {
        String output =
                template.render(sample.request(), addGenerationPrompt, now).toString();
        return new RenderedSample(sample.withMarkers(output.startsWith(bos) ? output.substring(bos.length()) : output));
    }
}
