package org.steelworks.ops.run.finetune;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.steelworks.checkpoint.ledger.JsonLinesFile;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.reward.RewardFunction;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.TextGenerator;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.text.chat.ChatMessage;

/**
 * Samples several completions per prompt and scores them, so that another model can train on the correct ones
 * (rejection sampling). A prompt's line is written once all its completions are scored. A resumed run continues after
 * the last line and produces the same completions.
 */
public final class RejectionSampler {
    /** The output file, with one line per prompt. */
    public static final String ANSWERS = "answers.jsonl";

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
            int rowIndex,
            String row,
            String promptText,
            int[] prompt,
            SortedMap<Integer, RewardFunction.Answer> answers) {}

    private final LanguageModel model;
    private final Settings settings;
    private final Path tokenizer;

    /** @param tokenizer the tokenizer folder */
    public RejectionSampler(LanguageModel model, Path tokenizer, Settings settings) {
        this.model = model;
        this.tokenizer = tokenizer;
        this.settings = settings;
    }

    /**
     * Generates completions for the prompts that are not in the output file yet.
     *
     * @param rows JSON objects with {@code prompt} and {@code answer}
     */
    public void write(List<String> rows, Path out, Listener listener) throws IOException {
        TextGenerator generator = new TextGenerator(model);
        Set<Integer> stopTokenIds = generator.chatStopIds();
        Deque<Pending> pending = new ArrayDeque<>();
        try (JsonLinesFile file = JsonLinesFile.open(new DirectoryStore(out), "", ANSWERS);
                CompletionScorer scorer = new CompletionScorer(settings.reward(), tokenizer);
                GenerationQueue queue = model.newQueue(settings.completions(), Thread.currentThread()::isInterrupted)) {
            for (int rowIndex = Math.toIntExact(file.lines()); rowIndex < rows.size(); rowIndex++) {
                String row = rows.get(rowIndex);
                String promptText = RewardRow.of(row)
                        .prompt()
                        .orElseThrow(() -> new IllegalArgumentException("a row has no text 'prompt': " + row));
                int[] prompt = generator.prompt(List.of(new ChatMessage("user", promptText)));
                Pending next = new Pending(rowIndex, row, promptText, prompt, new TreeMap<>());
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
        }
    }

    private TextGenerator.Settings request(long rowIndex, int completionIndex, Set<Integer> stopTokenIds) {
        Sampling sampling = settings.sampling();
        long seed = (sampling.seed() * 0x9e3779b97f4a7c15L + rowIndex) * 0xbf58476d1ce4e5b9L + completionIndex;
        return new TextGenerator.Settings(settings.maxNewTokens(), sampling.withSeed(seed), stopTokenIds);
    }

    private void appendFinished(Deque<Pending> pending, CompletionScorer scorer, JsonLinesFile file, Listener listener)
            throws IOException {
        while (!pending.isEmpty() && pending.peek().answers.size() == settings.completions()) {
            Pending first = pending.remove();
            List<RewardFunction.Answer> answers = List.copyOf(first.answers.values());
            ObjectNode line =
                    line(first.rowIndex, first.promptText, scorer.score(first.prompt, first.row, answers, () -> {}));
            file.append(line);
            listener.onPromptDone(first.rowIndex + 1L, line);
        }
    }

    private static ObjectNode line(long rowIndex, String prompt, List<RewardFunction.ScoredAnswer> scored) {
        ObjectNode line = JsonNodeFactory.instance.objectNode();
        line.put("row", rowIndex).put("prompt", prompt);
        ArrayNode answers = line.putArray("answers");
        scored.forEach(result -> answers.addObject()
                .put("completion", result.text())
                .put("verdict", result.verdict().key())
                .put("reward", result.reward()));
        return line;
    }
}
