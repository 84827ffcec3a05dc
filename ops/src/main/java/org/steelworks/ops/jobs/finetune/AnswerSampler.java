package org.steelworks.ops.jobs.finetune;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import org.steelworks.checkpoint.ledger.JsonLinesFile;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.reward.RewardFunction;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.SharedGenerator;
import org.steelworks.eval.inference.TextGenerator;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.generate.WritingListener;
import org.steelworks.text.chat.ChatMessage;

/**
 * Has a model answer prompts several times each and keeps what is right, for another model to learn from. A prompt's answers are a
 * line of a file once all of them are judged, so whoever goes on later goes on behind the last line and gets the same answers.
 */
public final class AnswerSampler {
    /** All answers, a line for each prompt. */
    public static final String ANSWERS = "answers.jsonl";

    /** What a prompt's answers are made with; {@code sampling} has the seed of all. */
    public record Settings(int completions, int newTokens, Sampling sampling, ObjectiveSpec.Grpo reward) {}

    /** Told after each prompt. */
    public interface Listener {
        /** @param line what the file has of the prompt */
        void answered(long prompts, ObjectNode line);
    }

    /** An answer while it is written. */
    private static final class Written implements WritingListener {
        private final List<Integer> ids = new ArrayList<>();
        private final CountDownLatch all;
        private volatile boolean ended;
        private volatile RuntimeException failure;

        private Written(CountDownLatch all) {
            this.all = all;
        }

        @Override
        public boolean onToken(Completion.Token token) {
            ids.add(token.id());
            return true;
        }

        @Override
        public void onEnd(Completion.End how) {
            ended = how == Completion.End.STOP_TOKEN;
            all.countDown();
        }

        @Override
        public void onFailure(RuntimeException cause) {
            failure = cause;
            all.countDown();
        }

        RewardFunction.Answer answer() {
            if (failure != null) {
                throw failure;
            }
            return new RewardFunction.Answer(
                    ids.stream().mapToInt(Integer::intValue).toArray(), ended);
        }
    }

    private final LanguageModel model;
    private final Settings settings;
    private final Path tokenizer;

    /** @param tokenizer its folder */
    public AnswerSampler(LanguageModel model, Path tokenizer, Settings settings) {
        this.model = model;
        this.tokenizer = tokenizer;
        this.settings = settings;
    }

    /**
     * Answers prompts that the folder has no line of.
     *
     * @param rows JSON with {@code prompt} and {@code answer}
     */
    public void write(List<String> rows, Path out, Listener listener) throws IOException, InterruptedException {
        TextGenerator texts = new TextGenerator(model);
        Set<Integer> ends = texts.chatStops();
        int side = settings.completions();
        try (JsonLinesFile file = JsonLinesFile.open(new DirectoryStore(out), "", ANSWERS);
                AnswerJudge judge = new AnswerJudge(settings.reward(), tokenizer);
                SharedGenerator generator = model.share(new SharedGenerator.Limits(side, side, Long.MAX_VALUE, 0))) {
            for (int number = Math.toIntExact(file.lines()); number < rows.size(); number++) {
                String row = rows.get(number);
                String asked = RewardRow.of(row)
                        .prompt()
                        .orElseThrow(() -> new IllegalArgumentException("a row has no text 'prompt': " + row));
                int[] prompt = texts.prompt(List.of(new ChatMessage("user", asked)));
                ObjectNode line = line(
                        number, asked, judge.judge(prompt, row, answers(generator, prompt, ends, number), () -> {}));
                file.append(line);
                listener.answered(number + 1L, line);
            }
            file.sync();
        }
    }

    private List<RewardFunction.Answer> answers(SharedGenerator generator, int[] prompt, Set<Integer> ends, long number)
            throws InterruptedException {
        CountDownLatch all = new CountDownLatch(settings.completions());
        List<Written> written = new ArrayList<>();
        Sampling like = settings.sampling();
        for (int answer = 0; answer < settings.completions(); answer++) {
            long seed = (like.seed() * 0x9e3779b97f4a7c15L + number) * 0xbf58476d1ce4e5b9L + answer;
            Sampling own = like.withSeed(seed);
            Written one = new Written(all);
            written.add(one);
            generator.begin(prompt, new Generator.Request(settings.newTokens(), own, ends), one, () -> false);
        }
        all.await();
        return written.stream().map(Written::answer).toList();
    }

    private static ObjectNode line(long number, String prompt, List<RewardFunction.Judged> judged) {
        ObjectNode line = JsonNodeFactory.instance.objectNode();
        line.put("row", number).put("prompt", prompt);
        ArrayNode answers = line.putArray("answers");
        judged.forEach(one -> answers.addObject()
                .put("completion", one.text())
                .put("verdict", one.verdict().key())
                .put("reward", one.reward()));
        return line;
    }
}
