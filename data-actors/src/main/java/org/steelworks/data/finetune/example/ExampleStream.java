package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.steelworks.core.io.OrderedTasks;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.ExamplesSpec.LossScope;
import org.steelworks.data.read.input.RowFile;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.Tokenizer;

/** Processes the rows of files in parallel, and delivers the outcomes in input order. Memory use is bounded. */
final class ExampleStream {
    private static final int BATCH_ROWS = 256;
    private static final int BATCH_BYTES = 1 << 19;

    private final ExamplesSpec spec;
    private final Function<LossScope, Function<RawLine, RowOutcome>> encoderFactory;
    private final int threads;
    private Optional<String> reasoningAdvice = Optional.empty();

    /** Receives each row's outcome on the calling thread. */
    interface OutcomeConsumer {
        void accept(RowFile file, RowOutcome outcome) throws IOException;
    }

    /** @param encoderFactory creates the thread-safe function that maps a row to its outcome */
    ExampleStream(ExamplesSpec spec, Function<LossScope, Function<RawLine, RowOutcome>> encoderFactory, int threads) {
        this.spec = spec;
        this.encoderFactory = encoderFactory;
        this.threads = threads;
    }

    /** Creates a stream that tokenizes the rows. */
    static ExampleStream encoding(RowsRequest request, Tokenizer tokenizer, int threads) throws IOException {
        ChatEncoder chat = ChatEncoders.of(request, tokenizer);
        ChatTemplateText template = request.template();
        ExampleStream stream = new ExampleStream(
                request.examples(),
                learn -> new ExampleEncoder(request, tokenizer, chat, template, learn)::outcome,
                threads);
        stream.reasoningAdvice = Optional.of(ThinkingRule.omissionAdvice(template));
        return stream;
    }

    /**
     * @param screen sees each outcome first, in input order, and may replace it
     * @param tally counts each row before {@code consumer} receives it, and gets the notes about what is skipped
     */
    void forEach(
            ExampleFiles files,
            UnaryOperator<RowOutcome> screen,
            ExampleTally tally,
            RowsProgress progress,
            OutcomeConsumer consumer)
            throws IOException {
        Function<RawLine, RowOutcome> encoder =
                encoderFactory.apply(files.source().learn());
        String name = files.name();
        files.notes().forEach(tally::note);
        reasoningAdvice.ifPresent(tally::explainOmittedReasoning);
        try (OrderedTasks<List<RowOutcome>> tasks = new OrderedTasks<>("examples", threads)) {
            for (Path path : files.paths()) {
                progress.onFileStart(path);
                RowFile file = ExampleFiles.open(spec, path);
                Batcher batcher = new Batcher(
                        encoder,
                        tasks,
                        outcomes -> outcomes.stream().map(screen).forEach(outcome -> {
                            try {
                                tally.add(name, file, outcome);
                                consumer.accept(file, outcome);
                                progress.onRowDone();
                            } catch (IOException e) {
                                throw new UncheckedIOException(e);
                            }
                        }));
                if (file.forFirst(Long.MAX_VALUE, batcher::add) == 0) {
                    tally.note(path + " has no rows");
                }
                batcher.flush();
                file.notes().forEach(note -> tally.note(path + ": " + note));
            }
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** Groups rows into batches that are large enough to hand to another thread. */
    private static final class Batcher {
        private final Function<RawLine, RowOutcome> encoder;
        private final OrderedTasks<List<RowOutcome>> tasks;
        private final Consumer<List<RowOutcome>> onBatchDone;
        private List<RawLine> batch = new ArrayList<>();
        private long bytes;

        Batcher(
                Function<RawLine, RowOutcome> encoder,
                OrderedTasks<List<RowOutcome>> tasks,
                Consumer<List<RowOutcome>> onBatchDone) {
            this.encoder = encoder;
            this.tasks = tasks;
            this.onBatchDone = onBatchDone;
        }

        void add(RawLine line) {
            batch.add(line);
            bytes += line.bytes().length;
            if (batch.size() >= BATCH_ROWS || bytes >= BATCH_BYTES) {
                submit();
            }
        }

        void flush() {
            submit();
            tasks.flush(onBatchDone);
        }

        private void submit() {
            List<RawLine> lines = batch;
            batch = new ArrayList<>();
            bytes = 0;
            tasks.add(() -> lines.stream().map(encoder).toList(), onBatchDone);
        }
    }
}
