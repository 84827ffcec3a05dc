package org.steelworks.ops.run.history;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.example.PairSample;
import org.steelworks.core.example.PromptSample;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.ledger.StepRecord;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.row.EpisodeRow;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.data.order.SampleOrder;
import org.steelworks.data.shard.SampleFinder;
import org.steelworks.ops.remote.s3.S3Copies;
import org.steelworks.ops.remote.s3.S3Input;
import org.steelworks.ops.remote.s3.S3Progress;
import org.steelworks.ops.run.data.RunDataState;
import org.steelworks.ops.run.replay.RecordedRun;
import org.steelworks.ops.run.start.RunTokenizer;
import org.steelworks.text.tokens.Tokenizer;

/** Decodes the samples of a run's steps to text. Read-only, blocking and not thread-safe. */
public final class StepSamples implements AutoCloseable {

    private final RecordedRun run;
    private final RunSpec.Training spec;
    private final SampleFinder finder;
    private final S3Copies copies = new S3Copies(S3Progress.NONE);
    /** Null if the run has no tokenizer. */
    private final Tokenizer tokenizer;

    public StepSamples(RecordedRun run) throws IOException {
        this.run = run;
        this.spec = run.spec();
        DataRecord record = ForkChanges.record(run);
        DataLedger ledger =
                record.ledger(RunDataState.weights(spec), spec.train().globalBatch());
        List<Path> roots = paths(run);
        this.finder = new SampleFinder(
                        record,
                        ledger,
                        SampleOrder.of(spec.data().order(), spec.train().seed(), ledger),
                        spec.sampleLength(),
                        roots)
                .withFetcher(this::fetch);
        if (RunTokenizer.candidateFolders(run.dir()).isEmpty()
                && !S3Copies.areComplete(S3Input.shards(spec, S3Input.Part.ALL))) {
            try {
                fetch(file -> file.getParent().endsWith(RunTokenizer.FOLDER));
            } catch (IOException | RuntimeException e) {
                copies.close();
                throw e;
            }
        }
        // steel pack leaves the tokenizer beside the shards
        Optional<Path> tokenizerFolder = Stream.concat(
                        RunTokenizer.candidateFolders(run.dir()).stream(),
                        roots.stream().map(root -> root.resolve(RunTokenizer.FOLDER)))
                .filter(Files::isDirectory)
                .findFirst();
        this.tokenizer = tokenizerFolder.isEmpty() ? null : Tokenizer.open(tokenizerFolder.get());
    }

    /** A step needs few shards, so only those are downloaded. */
    private void fetch(Predicate<Path> filter) throws IOException {
        for (S3Input input :
                S3Input.fromPaths(spec.data().train().stream().map(DataSpec.ShardSource::path), S3Input.Part.ALL)) {
            copies.fetch(input.url(), filter);
        }
    }

    /** The files and folders that hold a run's samples. */
    public static List<Path> paths(RecordedRun run) throws IOException {
        Stream<String> added =
                ForkChanges.record(run).additions().stream().flatMap(addition -> addition.paths().stream());
        return Stream.concat(run.spec().data().train().stream().map(DataSpec.ShardSource::path), added)
                .map(Path::of)
                .toList();
    }

    /** Returns the indices of a step's samples. */
    public List<Long> sampleIndices(long step) throws IOException {
        run.requireStep(step, 1);
        StepRecord record = run.ledger().read(step);
        return LongStream.range(record.firstSample(), record.endSample())
                .boxed()
                .toList();
    }

    /** Decodes a sample. For SFT and DPO, the tokens included in the loss are enclosed in « and ». */
    public Sample sample(long number) throws IOException {
        SampleFinder.LocatedSample found = finder.find(number);
        boolean hasLossMask = spec.kind().readsAnswers();
        return new Sample(
                number,
                found.shard(),
                found.block(),
                found.sources(),
                run.recipeOf(number / spec.train().globalBatch() + 1)
                        .training()
                        .train()
                        .skips(number),
                text(found.tokens(), i -> hasLossMask && MarkedToken.isTarget(found.tokens()[i]), "«", "»"));
    }

    /** A sample's text with the tokens at some of its positions between ⟦ and ⟧. */
    String highlighted(int[] sample, IntPredicate positions) {
        return text(sample, positions, "⟦", "⟧");
    }

    private String text(int[] sample, IntPredicate highlighted, String open, String close) {
        if (spec.kind().readsPromptsOnly()) {
            String prompt = decode(PromptSample.prompt(sample));
            return spec.objective().grpo().feedback().hasEnvironment()
                    ? (prompt.stripTrailing() + "\nreset: " + reset(PromptSample.row(sample))).stripLeading()
                    : prompt;
        }
        if (!spec.kind().hasPairs()) {
            return decodeRow(sample, 0, sample.length, highlighted, open, close);
        }
        int width = PairSample.rows(sample, 1).length / 2;
        return "chosen: " + decodeRow(sample, 0, width, highlighted, open, close) + "\nrejected: "
                + decodeRow(sample, width, 2 * width, highlighted, open, close);
    }

    private static String reset(String row) {
        try {
            return new ObjectMapper().readTree(row).path(EpisodeRow.RESET).toString();
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Decodes a row and highlights the selected tokens. A highlight never splits a multi-token character. */
    private String decodeRow(int[] sample, int from, int limit, IntPredicate highlighted, String open, String close) {
        int end = limit;
        while (end > from && MarkedToken.isPadding(sample[end - 1])) {
            end--;
        }
        List<String> pieces = new ArrayList<>();
        List<Boolean> marks = new ArrayList<>();
        int start = from;
        boolean mark = false;
        for (int i = from; i < end; i++) {
            mark |= highlighted.test(i);
            String piece = decode(
                    Arrays.stream(sample, start, i + 1).map(MarkedToken::id).toArray());
            // a character has at most four bytes
            if (!piece.endsWith("\uFFFD") || i - start >= 3 || i == end - 1) {
                pieces.add(piece);
                marks.add(mark);
                start = i + 1;
                mark = false;
            }
        }
        if (!marks.contains(true)) {
            return decode(Arrays.stream(sample, from, end).map(MarkedToken::id).toArray());
        }
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < pieces.size(); i++) {
            text.append(i > 0 && tokenizer == null ? " " : "");
            text.append(marks.get(i) && (i == 0 || !marks.get(i - 1)) ? open : "")
                    .append(pieces.get(i));
            text.append(marks.get(i) && (i == pieces.size() - 1 || !marks.get(i + 1)) ? close : "");
        }
        return text.toString();
    }

    private String decode(int[] ids) {
        return tokenizer == null
                ? Arrays.stream(ids).mapToObj(Integer::toString).collect(Collectors.joining(" "))
                : tokenizer.decode(ids, false);
    }

    SampleFinder finder() {
        return finder;
    }

    /**
     * Returns the indices of all samples, from {@code step} onward, that map to these blocks. A block recurs in each
     * epoch.
     */
    List<Long> samplesOf(Set<Long> blocks, long step) {
        long first = (step - 1) * spec.train().globalBatch();
        return finder.samplesOf(
                blocks, first, spec.train().steps() * spec.train().globalBatch());
    }

    @Override
    public void close() {
        finder.close();
        copies.close();
        if (tokenizer != null) {
            tokenizer.close();
        }
    }
}
