package org.steelworks.data.tokenizer;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.data.document.Reject;
import org.steelworks.data.pack.DocumentTexts;
import org.steelworks.data.read.input.CorpusOptions;
import org.steelworks.text.bpe.BpeEncoder;
import org.steelworks.text.merges.BpeMergeLearner;
import org.steelworks.text.merges.LearnedMerges;
import org.steelworks.text.merges.WordCounts;

/** Trains a tokenizer on the documents of files and writes its folder. */
public final class TokenizerTraining {
    /** The limit on the total size of the distinct words. */
    private static final long MAX_WORD_BYTES = 128 << 20;
    /** The bytes of heap that the merge search needs per byte of distinct words. */
    private static final int MEMORY_PER_BYTE = 24;

    private static final int BYTE_TOKENS = 256;

    /**
     * The training configuration.
     *
     * @param size the maximum vocabulary size, including special tokens
     * @param minFrequency the minimum frequency for merging a pair
     */
    public record Spec(List<Path> in, Path out, int size, long minFrequency, int threads, CorpusOptions options) {
        /** Reads the inputs with the default options. */
        public Spec(List<Path> in, Path out, int size, long minFrequency, int threads) {
            this(in, out, size, minFrequency, threads, CorpusOptions.DEFAULT);
        }

        public Spec {
            in = List.copyOf(in);
            int minSize = BYTE_TOKENS + TokenizerWriter.specialTokenCount();
            if (size < minSize || size > BpeEncoder.MAX_IDS) {
                throw new IllegalArgumentException("--vocab-size " + size + ": a tokenizer of this kind has at least "
                        + minSize + " tokens (256 bytes and " + TokenizerWriter.specialTokenCount()
                        + " special tokens) and at most "
                        + BpeEncoder.MAX_IDS);
            }
            if (threads < 1) {
                throw new IllegalArgumentException("--threads " + threads + ": at least one thread is needed");
            }
        }
    }

    /** Receives progress updates. */
    public interface Progress {
        void reading(long bytes, long total);

        void merging(int tokens, int total);
    }

    /**
     * The result of training.
     *
     * @param counted the number of documents whose words were counted, which memory may limit
     * @param tokens the vocabulary size, including special tokens
     * @param notes which files were skipped, and why
     */
    public record Outcome(
            long documents, long counted, int tokens, long rejected, List<Reject> firstRejects, List<String> notes) {
        public Outcome {
            firstRejects = List.copyOf(firstRejects);
        }
    }

    private TokenizerTraining() {}

    /**
     * Trains the tokenizer. The result depends only on the documents, their order and the size limits, not on the
     * number of threads.
     */
    public static Outcome run(Spec spec, Progress progress) throws IOException {
        if (Files.exists(spec.out().resolve("tokenizer.json"))) {
            throw new FileAlreadyExistsException(
                    spec.out() + ": there is a tokenizer already; name another folder, or delete it first");
        }
        DocumentTexts texts = DocumentTexts.in(spec.in(), spec.options());
        long heapLimitedWordBytes = Runtime.getRuntime().maxMemory() / MEMORY_PER_BYTE;
        WordCounts words = new WordCounts(Math.min(MAX_WORD_BYTES, heapLimitedWordBytes));
        try (ParallelWordCounter counting = new ParallelWordCounter(words, spec.threads())) {
            texts.forEach(counting::add, progress::reading);
            counting.finish();
        }
        if (words.documents() == 0) {
            throw new IOException(spec.in() + ": no text to learn from"
                    + (texts.rejected() == 0
                            ? ""
                            : "; the first rejected input: "
                                    + texts.firstRejects().get(0).describe()));
        }
        int maxLearnedTokens = spec.size() - TokenizerWriter.specialTokenCount();
        LearnedMerges merges = BpeMergeLearner.run(
                words, maxLearnedTokens, spec.minFrequency(), tokens -> progress.merging(tokens, maxLearnedTokens));
        TokenizerWriter.write(spec.out(), merges.tokens(), merges.merges());
        return new Outcome(
                words.documents(),
                words.sampledDocuments(),
                merges.tokens().size() + TokenizerWriter.specialTokenCount(),
                texts.rejected(),
                texts.firstRejects(),
                texts.notes());
    }
}
