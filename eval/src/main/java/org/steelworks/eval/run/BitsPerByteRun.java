package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.steelworks.core.digest.Sha256;
import org.steelworks.eval.inference.Continuation;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.score.Likelihood;
import org.steelworks.eval.score.ScoreReport;
import org.steelworks.eval.score.TaskScore;
import org.steelworks.eval.source.TextDocuments;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Computes bits per UTF-8 byte over documents, using lm-eval's rolling windows. Each window is a separate sample, so a
 * long document can be resumed midway and split across processes.
 */
final class BitsPerByteRun implements LikelihoodRun {
    private static final String LOG_LIKELIHOOD = "loglikelihood";
    private static final String BYTES = "bytes";

    private final LanguageModel model;
    private final int documentCount;
    private final long totalDocuments;
    private final int prefixTokenId;
    private final List<Window> windows = new ArrayList<>();

    /**
     * A window that scores a document's tokens from {@code from} to {@code to}.
     *
     * @param ids the prefix token followed by the whole document
     * @param bytes the document's size if this is its last window, otherwise 0
     */
    private record Window(int document, int[] ids, int from, int to, long bytes) {}

    BitsPerByteRun(TextDocuments data, LanguageModel model) throws IOException {
        this.model = model;
        this.documentCount = data.texts().size();
        this.totalDocuments = data.available();
        Tokenizer tokenizer = model.tokenizer();
        int[] prefix = tokenizer.promptPrefix();
        this.prefixTokenId = prefix.length > 0
                ? prefix[0]
                : tokenizer
                        .bos()
                        .orElse(tokenizer
                                .specialTokens()
                                .eos()
                                .orElse(model.spec().eosId()));
        if (prefixTokenId < 0) {
            throw new IOException("bpb needs a token to put before each document, but " + tokenizer
                    + " has neither bos_token nor eos_token; name one in tokenizer_config.json");
        }
        int maxPositions = model.spec().maxPositions();
        for (int document = 0; document < documentCount; document++) {
            String text = data.texts().get(document);
            int[] ids = prefix.length > 0
                    ? tokenizer.encodePrompt(text)
                    : IntStream.concat(IntStream.of(prefixTokenId), IntStream.of(tokenizer.encode(text)))
                            .toArray();
            for (int from = Math.max(1, prefix.length); from < ids.length; from += maxPositions) {
                int to = Math.min(from + maxPositions, ids.length);
                long bytes = to == ids.length ? text.getBytes(StandardCharsets.UTF_8).length : 0;
                windows.add(new Window(document, ids, from, to, bytes));
            }
        }
    }

    @Override
    public String name() {
        return EvalTask.BITS_PER_BYTE.key();
    }

    @Override
    public long samples() {
        return windows.size();
    }

    /** Returns a window's tokens. A short last window is extended with earlier tokens as context. */
    private Continuation text(Window window) {
        int start = Math.max(0, window.to - model.spec().maxPositions() - 1);
        return new Continuation(Arrays.copyOfRange(window.ids, start, window.to), window.from - start);
    }

    @Override
    public String promptHash(long sample) {
        Window window = windows.get((int) sample);
        return Sha256.of(window.document + " " + window.from + " " + window.bytes
                + Arrays.toString(text(window).ids()));
    }

    @Override
    public ObjectNode compute(long sample, BooleanSupplier cancelled) {
        Window window = windows.get((int) sample);
        Likelihood score = model.likelihoods(List.of(text(window)), cancelled).get(0);
        ObjectNode doc = JsonNodeFactory.instance.objectNode();
        doc.put("document", window.document).put("first_token", window.from - 1);
        ObjectNode line = SampleLine.of(sample, doc, "", promptHash(sample)).put("filter", "none");
        line.putArray("metrics").add(ScoreReport.BITS_PER_BYTE);
        return line.put("tokens", window.to - window.from)
                .put(BYTES, window.bytes)
                .put(LOG_LIKELIHOOD, score.logProb());
    }

    @Override
    public TaskScore score(List<ObjectNode> lines) {
        double nats = 0;
        long bytes = 0;
        for (ObjectNode line : lines) {
            nats -= line.path(LOG_LIKELIHOOD).doubleValue();
            bytes += line.path(BYTES).longValue();
        }
        Map<String, Double> metrics = Map.of(
                ScoreReport.BITS_PER_BYTE,
                nats / bytes / StrictMath.log(2),
                "byte_perplexity",
                StrictMath.exp(nats / bytes));
        Map<String, Boolean> higherIsBetter = Map.of(ScoreReport.BITS_PER_BYTE, false, "byte_perplexity", false);
        return new TaskScore(name(), name(), metrics, higherIsBetter, documentCount, totalDocuments, 0);
    }

    @Override
    public Optional<String> note(List<ObjectNode> lines) {
        return LikelihoodRun.lookaheadWarning(name(), model);
    }

    @Override
    public ObjectNode settings() {
        ObjectNode settings = JsonNodeFactory.instance.objectNode();
        settings.put("task", name()).put("output_type", "loglikelihood_rolling").put("num_fewshot", 0);
        return settings.put("max_length", model.spec().maxPositions()).put("prefix_token_id", prefixTokenId);
    }
}
