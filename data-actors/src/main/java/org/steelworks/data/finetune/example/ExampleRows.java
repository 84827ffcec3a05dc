package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.steelworks.core.example.PairSample;
import org.steelworks.core.example.RowScorer;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.data.read.input.RowFile;
import org.steelworks.data.shard.ProvenanceFile;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Builds the training rows of a fine-tuning run. It encodes the input files on all CPUs, and fails before training
 * starts if too many rows are invalid. The result does not depend on the number of CPUs.
 */
public final class ExampleRows {
    private final RowsRequest request;
    private final Tokenizer tokenizer;
    private final Path out;
    private final RowScorer referenceScorer;
    private final RowsProgress progress;

    /**
     * Whether all training files are concatenated into one dataset. Otherwise they form a mixture, which is interleaved
     * or sampled randomly.
     */
    private final boolean concatenateSources;

    /** Sources that yielded no usable example. */
    private final List<ExamplesSpec.Source> emptySources = new ArrayList<>();

    private final ExampleTally tally = new ExampleTally();
    private final List<Part> parts = new ArrayList<>();

    /** What a set of rows is for. */
    private enum Role {
        TRAIN("train-"),
        VALIDATION("validation-"),
        /** Bare prompts have no cross-entropy, so a validation has either them or answers. */
        VALIDATION_PROMPTS("validation-prompts-");

        private final String folderPrefix;

        Role(String folderPrefix) {
            this.folderPrefix = folderPrefix;
        }
    }

    /** The training or validation rows of one source. */
    private record Part(ExamplesSpec.Source source, Role role, RowSink sink) {}

    /** Where the held-out examples of one source go. */
    private record HeldOut(RowSink answers, RowSink barePrompts) {}

    private ExampleRows(
            RowsRequest request,
            DataSpec.Order order,
            Tokenizer tokenizer,
            Path out,
            RowScorer referenceScorer,
            RowsProgress progress) {
        this.request = request;
        this.tokenizer = tokenizer;
        this.out = out;
        this.referenceScorer = referenceScorer;
        this.progress = progress;
        this.concatenateSources = order != DataSpec.Order.PERMUTED
                && ExamplesSpec.Source.isConcatenated(request.examples().train());
    }

    /**
     * Writes a folder of rows for each source, and a file that lists the invalid rows.
     *
     * @param order the order in which the run reads the rows
     * @param out an existing output folder
     * @param referenceScorer scores preference pairs with the reference model. Null for other objectives.
     * @throws IOException if the data is unusable. The message names the file, row and remedy.
     */
    public static RowsReport write(
            RowsRequest request, DataSpec.Order order, Path out, RowScorer referenceScorer, RowsProgress progress)
            throws IOException {
        return write(
                request,
                order,
                out,
                referenceScorer,
                progress,
                Runtime.getRuntime().availableProcessors());
    }

    /** Counts the training rows, valid or not, up to a limit. */
    public static long count(ExamplesSpec spec, long limit) throws IOException {
        long rows = 0;
        for (ExampleFiles files : ExampleFiles.train(spec)) {
            rows += files.rows(spec, limit - rows);
        }
        return rows;
    }

    /** Counts the rows, valid or not, in each path of {@code data.train}. */
    public static List<Long> countPerSource(ExamplesSpec spec) throws IOException {
        List<Long> rows = new ArrayList<>();
        for (ExampleFiles files : ExampleFiles.train(spec)) {
            rows.add(files.rows(spec, Long.MAX_VALUE));
        }
        return rows;
    }

    /**
     * Checks that the chat template is compatible with the tokenizer, so that a run fails before a model is copied or
     * loaded.
     */
    public static void checkTemplate(RowsRequest request) throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(request.tokenizer())) {
            ChatEncoders.of(request, tokenizer);
        }
    }

    static RowsReport write(
            RowsRequest request,
            DataSpec.Order order,
            Path out,
            RowScorer referenceScorer,
            RowsProgress progress,
            int threads)
            throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(request.tokenizer())) {
            ExampleRows rows = new ExampleRows(request, order, tokenizer, out, referenceScorer, progress);
            try {
                return rows.write(threads);
            } finally {
                for (Part part : rows.parts) {
                    part.sink().close();
                }
            }
        }
    }

    private RowsReport write(int threads) throws IOException {
        ExamplesSpec spec = request.examples();
        ExampleStream stream = ExampleStream.encoding(request, tokenizer, threads);
        List<ExampleFiles> trainFiles = ExampleFiles.train(spec);
        List<ExampleFiles> validationFiles = ExampleFiles.validation(spec);
        ValidationOverlap overlap = new ValidationOverlap(spec);
        try (InvalidRowsFile rejects = new InvalidRowsFile(out)) {
            for (int i = 0; i < spec.train().size(); i++) {
                ExamplesSpec.Source source = spec.train().get(i);
                RowSink train = concatenateSources && i > 0 ? parts.get(0).sink() : sink(source, Role.TRAIN, i);
                HeldOut heldOut = spec.validationShare() > 0 ? heldOut(source, i) : null;
                read(stream, trainFiles.get(i), rejects, train, heldOut, overlap::ofTraining);
            }
            for (int i = 0; i < validationFiles.size(); i++) {
                read(
                        stream,
                        validationFiles.get(i),
                        rejects,
                        null,
                        heldOut(validationFiles.get(i).source(), i),
                        overlap.ofValidation(validationFiles.get(i).source()));
            }
            overlap.warnings().forEach(tally::warn);
            Role validation = chooseValidation();
            ExampleCounts counts = tally.counts();
            String unknownColumnError = DatasetRejectionRule.unknownColumnError(spec.fields(), counts.input());
            if (!unknownColumnError.isEmpty()) {
                throw new IOException(unknownColumnError);
            }
            String problem = new DatasetRejectionRule(spec.maxBad(), counts, rejects.firstError()).rejectionReason();
            if (!problem.isEmpty()) {
                throw new IOException(problem + ". All are in " + rejects.file() + "; repair them"
                        + (counts.used() == 0 ? "" : ", or raise data.max_bad"));
            }
            if (!overlap.rejectionReason().isEmpty()) {
                throw new IOException(overlap.rejectionReason());
            }
            checkSplitsNotEmpty(counts, rejects.firstError());
            return new RowsReport(sampleLength(), publish(Role.TRAIN), publish(validation), counts);
        }
    }

    /** Prefers held-out answers to bare prompts, and tells the user what that means for the validation loss. */
    private Role chooseValidation() {
        long answers = examples(Role.VALIDATION);
        long prompts = examples(Role.VALIDATION_PROMPTS);
        if (prompts == 0) {
            return Role.VALIDATION;
        }
        if (answers == 0) {
            tally.note(
                    "no held-out example has an answer, so the validation loss is not a cross-entropy: it is the divergence"
                            + " from the teacher on the student's greedy answers");
            return Role.VALIDATION_PROMPTS;
        }
        tally.note("the validation loss is the cross-entropy of the held-out examples with an answer (" + answers
                + "), and leaves out those without (" + prompts + ")");
        return Role.VALIDATION;
    }

    private long examples(Role role) {
        return parts.stream()
                .filter(part -> part.role() == role)
                .mapToLong(part -> part.sink().examples())
                .sum();
    }

    private HeldOut heldOut(ExamplesSpec.Source source, int number) throws IOException {
        RowSink answers = sink(source, Role.VALIDATION, number);
        return new HeldOut(
                answers,
                request.examples().takesBarePrompts() ? sink(source, Role.VALIDATION_PROMPTS, number) : answers);
    }

    private RowSink sink(ExamplesSpec.Source source, Role role, int number) throws IOException {
        String name = role.folderPrefix + (number + 1);
        SetDestination destination = SetDestination.of(out, name, source.weight(), request.tokenizer(), tokenizer);
        RowSink sink = switch (request.objective().kind()) {
            case SFT -> new ConversationSink(destination, request.sequenceLength(), request.examples());
            case DPO -> new PairSink(destination, request.sequenceLength(), referenceScorer);
            case GRPO -> new PromptSink(destination);
            case PRETRAIN, PREPARE, EVAL, PIPELINE, VERIFY ->
                throw new IllegalStateException("only fine-tuning has examples");
        };
        parts.add(new Part(source, role, sink));
        return sink;
    }

    /**
     * @param train null if all examples are held out
     * @param heldOut null if none is
     */
    private void read(
            ExampleStream stream,
            ExampleFiles files,
            InvalidRowsFile rejects,
            RowSink train,
            HeldOut heldOut,
            UnaryOperator<RowOutcome> screen)
            throws IOException {
        double validationFraction = request.examples().validationShare();
        AtomicBoolean filledMainSet = new AtomicBoolean();
        stream.forEach(files, screen, tally, progress, (file, outcome) -> {
            if (outcome instanceof RowOutcome.Used example) {
                boolean isTrain = train != null && !QuestionHash.isHeldOut(example.questionHash(), validationFraction);
                filledMainSet.compareAndSet(false, isTrain || train == null);
                RowSink sink = isTrain ? train : example.isBarePrompt() ? heldOut.barePrompts() : heldOut.answers();
                sink.add(example, new ProvenanceFile.Source(name(files, file), example.line()));
            } else if (outcome instanceof RowOutcome.Invalid row) {
                if (row.isFatal()) {
                    throw new IOException(InvalidRowsFile.describe(file, row));
                }
                rejects.add(file, row);
            }
        });
        if (!filledMainSet.get()) {
            emptySources.add(files.source());
        }
    }

    /**
     * Returns the file's path relative to the parent of its source, so that the output does not depend on the data's
     * location.
     */
    private static String name(ExampleFiles files, RowFile file) {
        Path parent = Path.of(files.source().path()).getParent();
        return (parent != null && file.path().startsWith(parent) ? parent.relativize(file.path()) : file.path())
                .toString();
    }

    /** Checks that every source yielded examples, and that a requested validation split is not empty. */
    private void checkSplitsNotEmpty(ExampleCounts counts, String firstInvalidRow) throws IOException {
        if (!emptySources.isEmpty()) {
            throw new IOException(
                    emptySources.get(0).path() + ": no example is left of it. " + String.join("; ", counts.lines())
                            + (firstInvalidRow.isEmpty() ? "" : ". The first bad row: " + firstInvalidRow));
        }
        boolean isAnyHeldOut = examples(Role.VALIDATION) + examples(Role.VALIDATION_PROMPTS) > 0;
        if (request.examples().validationShare() > 0 && !isAnyHeldOut) {
            throw new IOException("data.validation: of " + counts.used() + " examples, none is held out with share "
                    + request.examples().validationShare() + "; raise it, or name a file with held-out examples");
        }
    }

    private int sampleLength() {
        int rowLength = ConversationSink.rowLength(request.sequenceLength());
        return request.objective().kind().hasPairs()
                ? PairSample.length(rowLength)
                : parts.stream()
                        .mapToInt(part ->
                                part.sink() instanceof PromptSink prompts ? prompts.maxSampleLength() : rowLength)
                        .max()
                        .orElse(rowLength);
    }

    private List<RowsReport.RowSet> publish(Role role) throws IOException {
        List<RowsReport.RowSet> sets = new ArrayList<>();
        for (Part part : parts) {
            if (part.role() == role && part.sink().examples() > 0) {
                RowsReport.RowSet set = part.sink().publish(tokenizer, sampleLength());
                sets.add(part.source().hasWeight() ? set : set.weightedBySize());
            }
        }
        return sets;
    }
}
