package org.steelworks.ops.run.finetune;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.steelworks.checkpoint.ledger.JsonLinesFile;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.reward.RewardFunction;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.eval.inference.ChatPrompt;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.TextGenerator;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.text.chat.template.value.RefusedConversation;

/**
 * Samples several completions per prompt and scores them, so that another model can train on the correct ones
 * (rejection sampling). A prompt's line is written once all its completions are scored. A resumed run continues after
 * the last line and produces the same completions.
 */
public final class RejectionSampler {
    /** The generation and reward settings. Each completion's seed derives from the one in {@code sampling}. */
    public record Settings(int completions, int maxNewTokens, Sampling sampling, ObjectiveSpec.Grpo reward) {}

    /** Called after each prompt. */
    public interface Listener {
        /** @param line the line written for the prompt */
        void onPromptDone(long prompts, ObjectNode line);
    }

    /**
     * The maximum number of prompts buffered while an earlier prompt is still generating. Output is written in prompt
     * order.
     */
    private static final int MAX_PENDING = 64;

    /** A prompt that has not been written yet, with its finished completions by index. */
    private record Pending(
            int rowIndex, SamplePrompts.Row row, int[] prompt, SortedMap<Integer, RewardFunction.Answer> answers) {}

    private final LanguageModel model;
    private final Settings settings;
    private final Path tokenizer;
    private final Consumer<String> warnings;
    private boolean hasWarned;

    /**
     * @param tokenizer the tokenizer folder
     * @param warnings receives what the user must know about the scores
     */
    public RejectionSampler(LanguageModel model, Path tokenizer, Settings settings, Consumer<String> warnings) {
        this.warnings = warnings;
        this.model = model;
        this.tokenizer = tokenizer;
        this.settings = settings;
    }

    /** Generates completions for the prompts that are not in {@link SampledAnswers#ALL} yet. */
    public void write(List<SamplePrompts.Row> rows, Path out, Listener listener) throws IOException {
        ChatPrompt chat = model.chat();
        // A row that the template refuses must not surface after hours of generation.
        for (SamplePrompts.Row row : rows) {
            render(chat, row);
        }
        TextGenerator generator = new TextGenerator(model);
        Set<Integer> stopTokenIds = generator.chatStopIds();
        Deque<Pending> pending = new ArrayDeque<>();
        try (JsonLinesFile file = JsonLinesFile.open(new DirectoryStore(out), "", SampledAnswers.ALL);
                CompletionScorer scorer = new CompletionScorer(settings.reward(), tokenizer);
                GenerationQueue queue = model.newQueue(settings.completions(), Thread.currentThread()::isInterrupted)) {
            for (int rowIndex = Math.toIntExact(file.lines()); rowIndex < rows.size(); rowIndex++) {
                int[] prompt = render(chat, rows.get(rowIndex));
                Pending next = new Pending(rowIndex, rows.get(rowIndex), prompt, new TreeMap<>());
                pending.add(next);
                for (int i = 0; i < settings.completions(); i++) {
                    int completionIndex = i;
                    queue.add(
                            prompt,
                            request(rowIndex, completionIndex, stopTokenIds),
                            () -> Generator.TokenListener.NEVER_STOP,
                            completion -> {
                                boolean ended = completion.finishReason() == Completion.FinishReason.STOP_TOKEN;
                                next.answers.put(completionIndex, new RewardFunction.Answer(completion.ids(), ended));
                                appendFinished(pending, scorer, file, listener);
                            });
                    queue.awaitFreeSlot();
                }
                queue.generateWhile(() -> pending.size() >= MAX_PENDING);
            }
            queue.finish();
            file.sync();
            scorer.finish(() -> {});
        }
    }

    private static int[] render(ChatPrompt chat, SamplePrompts.Row row) throws IOException {
        try {
            return row.ids(chat);
        } catch (RefusedConversation e) {
            throw new IOException(
                    InputReport.escapeControlCharacters(
                            row.location() + ": " + e.getMessage() + "; fix or remove the row"),
                    e);
        }
    }

    private TextGenerator.Settings request(long rowIndex, int completionIndex, Set<Integer> stopTokenIds) {
        return new TextGenerator.Settings(
                settings.maxNewTokens(), samplingOf(settings.sampling(), rowIndex, completionIndex), stopTokenIds);
    }

    /** Returns the settings with the seed of one completion. */
    public static Sampling samplingOf(Sampling sampling, long rowIndex, int completionIndex) {
        return sampling.withSeed(
                (sampling.seed() * 0x9e3779b97f4a7c15L + rowIndex) * 0xbf58476d1ce4e5b9L + completionIndex);
    }

    private void appendFinished(Deque<Pending> pending, CompletionScorer scorer, JsonLinesFile file, Listener listener)
            throws IOException {
        while (!pending.isEmpty() && pending.peek().answers.size() == settings.completions()) {
            Pending first = pending.remove();
            List<RewardFunction.Answer> answers = List.copyOf(first.answers.values());
            ObjectNode line = SampledAnswers.line(
                    first.rowIndex,
                    first.row,
                    scorer.opensReasoning(first.prompt),
                    scorer.reasoningTags(),
                    answers,
                    scorer.score(first.prompt, first.row.rewardInputs(), answers, () -> {}));
            if (!hasWarned && !scorer.warning().isEmpty()) {
                hasWarned = true;
                warnings.accept(scorer.warning().english());
            }
            file.append(line);
            listener.onPromptDone(first.rowIndex + 1L, line);
        }
    }
}
