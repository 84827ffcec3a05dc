package org.steelworks.ops.workflow.check;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.steelworks.eval.inference.AnswerBudget;
import org.steelworks.eval.inference.GenerationDefaults;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.TextGenerator;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.text.chat.CallOptions;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.ParsedAnswer;
import org.steelworks.text.chat.Reasoning;
import org.steelworks.text.chat.ToolCall;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.tokens.Tokenizer;

/** Sends probes to a server, and computes the same ones with the model. Not thread-safe. */
final class Observer {
    private static final String THINKING_OPTION = "enable_thinking";
    private static final int REASONING_TOKENS = 256;
    private static final int CONTEXT_CHARACTERS = 30;

    private final LanguageModel model;
    private final Tokenizer tokenizer;
    private final ModelServer server;
    private final Tracer tracer;
    private final TextGenerator generator;

    Observer(LanguageModel model, ModelServer server) throws IOException {
        this.model = model;
        this.tokenizer = model.tokenizer();
        this.server = server;
        this.tracer = new Tracer(model);
        this.generator = new TextGenerator(model);
    }

    /** Returns empty if the model's own template or context has no room for the probe. */
    Optional<Observation> observe(Probe wanted) throws IOException {
        int[] prompt;
        try {
            prompt = wanted.chat().isPresent()
                    ? model.chat().ids(wanted.chat().get())
                    : tokenizer.encodePrompt(wanted.text());
        } catch (RefusedConversation e) {
            return Optional.empty();
        }
        int room = model.spec().maxPositions() - prompt.length - 1;
        if (room < 1) {
            return Optional.empty();
        }
        boolean opensReasoning = wanted.chat().isPresent()
                && model.chat().opensReasoning(wanted.chat().get());
        Set<Integer> ends = wanted.chat().isPresent() ? generator.chatStopIds() : generator.defaultStopIds();
        Probe probe = wanted.withMaxTokens(Math.min(room, wanted.maxTokens()));
        Answer own = ownAnswer(probe, prompt, ends, opensReasoning);
        if (!own.reasoning().isEmpty() && !own.stopped()) {
            int reasoning = probe.row().isPresent() ? AnswerBudget.MAX_REASONING_TOKENS : REASONING_TOKENS;
            probe = wanted.withMaxTokens(Math.min(room, wanted.maxTokens() + reasoning));
            own = ownAnswer(probe, prompt, ends, opensReasoning);
        }
        ModelServer.Reply served = server.greedy(probe, 1);
        if (served.refusal().isPresent()) {
            return Optional.of(new Observation(
                    probe, served, own, new Trace(List.of(), List.of()), Observation.Prompt.UNKNOWN, "", Set.of()));
        }
        ServedText text = ServedText.of(served.answer(), tokenizer.reasoningTags(), opensReasoning);
        Trace trace = tracer.trace(prompt, text, ends, probe.maxTokens());
        Optional<String> servedPrompt = server.prompt(probe);
        Observation.Prompt relation = servedPrompt.isPresent() || served.promptTokens() > 0
                ? compare(probe, prompt, served.promptTokens(), servedPrompt)
                : guess(probe, prompt, served.answer(), ends, trace);
        return Optional.of(new Observation(
                probe,
                served,
                own,
                trace,
                relation,
                relation.differs() ? describe(prompt, served.promptTokens(), servedPrompt) : "",
                probe.row().isPresent() ? Set.of() : sampling(probe, served.answer())));
    }

    private Answer ownAnswer(Probe probe, int[] prompt, Set<Integer> ends, boolean opensReasoning) throws IOException {
        TextGenerator.Result result = generator.generateFromIds(
                prompt, new TextGenerator.Settings(probe.maxTokens(), Sampling.GREEDY, ends), piece -> {}, () -> false);
        boolean stopped = result.finishReason() == Completion.FinishReason.STOP_TOKEN;
        if (probe.chat().isEmpty()) {
            return new Answer("", result.text(), List.of(), stopped);
        }
        CallOptions options = CallOptions.NONE;
        String output = result.text();
        if (probe.hasTools() && !model.chat().toolCallFormats().isEmpty()) {
            Map<String, JsonNode> schemas = new HashMap<>();
            probe.chat()
                    .get()
                    .tools()
                    .forEach(tool -> schemas.put(tool.at("/function/name").asText(), tool.at("/function/parameters")));
            options = new CallOptions(model.chat().toolCallFormats(), schemas);
            output = withMarkup(result.ids().subList(0, result.ids().size() - (stopped ? 1 : 0)));
        }
        ParsedAnswer answer = ParsedAnswer.of(output, tokenizer.reasoningTags(), opensReasoning, options, stopped);
        List<ToolCall> calls = answer.calls().stream()
                .map(call -> ModelServer.call(call.name(), TextNode.valueOf(call.arguments())))
                .toList();
        return new Answer(answer.reasoning(), answer.content(), calls, stopped);
    }

    /** Decodes an answer without special tokens, except those that are tags of reasoning or calls. */
    private String withMarkup(List<Integer> ids) throws IOException {
        String markup = model.chat().markup();
        Set<Integer> hidden = tokenizer.specialTokens().byText().entrySet().stream()
                .filter(token -> !markup.contains(token.getKey()))
                .map(Map.Entry::getValue)
                .collect(Collectors.toSet());
        return text(ids.stream()
                .filter(id -> !hidden.contains(id))
                .mapToInt(Integer::intValue)
                .toArray());
    }

    /** The prompts that servers commonly compute in place of the model's own. */
    private Map<Observation.Prompt, List<int[]>> mistakes(Probe probe, int[] prompt) throws IOException {
        Map<Observation.Prompt, List<int[]>> prompts = new LinkedHashMap<>();
        if (probe.chat().isPresent() && model.chat().referencesVariable(THINKING_OPTION)) {
            ChatRequest chat = probe.chat().get();
            List<int[]> modes = new ArrayList<>();
            for (BooleanNode mode : List.of(BooleanNode.TRUE, BooleanNode.FALSE)) {
                modes.add(model.chat()
                        .ids(new ChatRequest(chat.messages(), chat.tools(), Map.of(THINKING_OPTION, mode))));
            }
            modes.removeIf(ids -> Arrays.equals(ids, prompt));
            prompts.put(Observation.Prompt.OTHER_THINKING, modes);
        }
        int bos = bos();
        if (bos >= 0 && bos < model.spec().vocabSize()) {
            prompts.put(
                    Observation.Prompt.EXTRA_BOS,
                    List.of(IntStream.concat(IntStream.of(bos), Arrays.stream(prompt))
                            .toArray()));
            if (prompt[0] == bos && prompt.length > 1) {
                prompts.put(Observation.Prompt.MISSING_BOS, List.of(Arrays.copyOfRange(prompt, 1, prompt.length)));
            }
        }
        return prompts;
    }

    /** @param count the server's number of prompt tokens, or 0 */
    private Observation.Prompt compare(Probe probe, int[] prompt, int count, Optional<String> text) throws IOException {
        Optional<int[]> servedIds =
                text.isEmpty() ? Optional.empty() : Optional.of(withoutBos(tokenizer.encode(text.get())));
        Predicate<int[]> fits = ids -> count == 0 || ids.length == count;
        if (fits.test(prompt) && (servedIds.isEmpty() || sameText(servedIds.get(), prompt))) {
            return servedIds.isPresent() ? Observation.Prompt.SAME : Observation.Prompt.SAME_LENGTH;
        }
        for (Map.Entry<Observation.Prompt, List<int[]>> mistake :
                mistakes(probe, prompt).entrySet()) {
            for (int[] ids : mistake.getValue()) {
                if (fits.test(ids) && (servedIds.isEmpty() || sameText(servedIds.get(), ids))) {
                    return mistake.getKey();
                }
            }
        }
        return Observation.Prompt.OTHER;
    }

    /** llama.cpp adds the BOS token only when it encodes the text. SentencePiece may add a space at the start. */
    private boolean sameText(int[] served, int[] own) throws IOException {
        return text(served).stripLeading().equals(text(withoutBos(own)).stripLeading());
    }

    private String text(int[] ids) {
        return tokenizer.decode(ids, false);
    }

    /** A GGUF file takes the token from {@code config.json} if the tokenizer names none. Negative if neither does. */
    private int bos() throws IOException {
        return model.conventions().bos(tokenizer).orElse(model.spec().bosId());
    }

    private int[] withoutBos(int[] ids) throws IOException {
        int bos = bos();
        return Arrays.stream(ids).dropWhile(id -> id == bos).toArray();
    }

    /** Without a count, a mistake shows only in that it explains the answer far better. */
    private Observation.Prompt guess(Probe probe, int[] prompt, Answer served, Set<Integer> ends, Trace trace)
            throws IOException {
        if (trace.regret() < 1) {
            return Observation.Prompt.UNKNOWN;
        }
        for (Map.Entry<Observation.Prompt, List<int[]>> mistake :
                mistakes(probe, prompt).entrySet()) {
            for (int[] ids : mistake.getValue()) {
                ServedText text =
                        ServedText.of(served, tokenizer.reasoningTags(), Reasoning.endsWithOpenTag(text(ids)));
                if (ids.length < model.spec().maxPositions()
                        && tracer.trace(ids, text, ends, probe.maxTokens()).regret() < trace.regret() / 10) {
                    return mistake.getKey();
                }
            }
        }
        return Observation.Prompt.UNKNOWN;
    }

    private String describe(int[] prompt, int count, Optional<String> servedText) throws IOException {
        String counts = count == 0 || count == prompt.length
                ? ""
                : "The server's prompt has " + count + " tokens, and the model's has " + prompt.length + ". ";
        if (servedText.isEmpty() || sameText(withoutBos(tokenizer.encode(servedText.get())), prompt)) {
            return counts.strip();
        }
        int[] served = text(withoutBos(tokenizer.encode(servedText.get())))
                .codePoints()
                .toArray();
        int[] own = text(withoutBos(prompt)).codePoints().toArray();
        int from = Math.max(0, Arrays.mismatch(served, own) - CONTEXT_CHARACTERS);
        return counts + "The server's has " + part(served, from) + " where the model's has " + part(own, from) + ".";
    }

    private static String part(int[] text, int from) {
        return Excerpt.ofPart(text, from, 3 * CONTEXT_CHARACTERS);
    }

    private Set<Observation.Setting> sampling(Probe probe, Answer first) throws IOException {
        GenerationDefaults defaults = model.conventions().exportedSampling();
        Set<Observation.Setting> found = EnumSet.noneOf(Observation.Setting.class);
        Answer byDefault = server.withDefaultPenalties(probe).answer();
        if (!byDefault.equals(first)) {
            // Only the first request missed the server's cache, so its rounding may have differed from that of the
            // others.
            Answer again = server.greedy(probe, 1).answer();
            if (!again.equals(first) && !again.equals(server.greedy(probe, 1).answer())) {
                return Set.of(Observation.Setting.VARIES);
            }
            double penalty = defaults.repetitionPenalty();
            if (!byDefault.equals(again)
                    && (penalty == 1
                            || !byDefault.equals(server.greedy(probe, penalty).answer()))) {
                found.add(Observation.Setting.DEFAULT_PENALTY);
            }
        }
        if (!defaults.doSample()
                && probe.chat().isEmpty()
                && !byDefault.equals(server.withDefaults(probe).answer())) {
            found.add(Observation.Setting.DEFAULT_TEMPERATURE);
        }
        return found;
    }
}
