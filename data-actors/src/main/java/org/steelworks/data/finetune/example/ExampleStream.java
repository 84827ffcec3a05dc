package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.ExamplesSpec.Learn;
import org.steelworks.data.pack.OrderedTasks;
import org.steelworks.data.read.input.RowFile;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.text.tokens.Tokenizer;

/** Processes the rows of files in parallel, and delivers the outcomes in input order. Memory use is bounded. */
final class ExampleStream {
    private static final int BATCH_ROWS = 256;
    private static final int BATCH_BYTES = 1 << 19;

    private final ExamplesSpec spec;
    private final Function<Learn, Function<RawLine, Outcome>> coders;
    private final int threads;

    /** Receives each row's outcome on the calling thread. */
    interface Rows {
        void row(RowFile file, Outcome outcome) throws IOException;
    }

    /** @param coders creates the thread-safe function that maps a row to its outcome */
    ExampleStream(ExamplesSpec spec, Function<Learn, Function<RawLine, Outcome>> coders, int threads) {
        this.spec = spec;
        this.coders = coders;
        this.threads = threads;
    }

    /** Creates a stream that tokenizes the rows. */
    static ExampleStream encoding(RowsRequest request, Tokenizer tokenizer, int threads) throws IOException {
        ChatEncoder chat = ChatEncoders.of(request, tokenizer);
        return new ExampleStream(
                request.examples(), learn -> new ExampleEncoder(request, tokenizer, chat, learn)::outcome, threads);
    }

    /** @param tally counts each row before {@code rows} receives it, and gets the notes about what is skipped */
    void forEach(ExampleFiles files, ExampleTally tally, Rows rows) throws IOException {
        forEach(files, tally, RowsProgress.NONE, rows);
    }

    void forEach(ExampleFiles files, ExampleTally tally, RowsProgress progress, Rows rows) throws IOException {
        Function<RawLine, Outcome> coder = coders.apply(files.source().learn());
        String name = Path.of(files.source().path()).getFileName().toString();
        files.notes().forEach(tally::note);
        try (OrderedTasks<List<Outcome>> tasks = new OrderedTasks<>("examples", threads)) {
            for (Path path : files.paths()) {
                progress.opening(path);
                RowFile file = ExampleFiles.open(spec, path);
                Batches batches = new Batches(
                        coder,
                        tasks,
                        outcomes -> outcomes.forEach(outcome -> {
                            try {
                                tally.add(name, path, outcome);
                                rows.row(file, outcome);
                                progress.rowDone();
                            } catch (IOException e) {
                                throw new UncheckedIOException(e);
                            }
                        }));
                if (file.forFirst(Long.MAX_VALUE, batches::add) == 0) {
                    tally.note(path + " has no rows");
                }
                batches.end();
                file.notes().forEach(note -> tally.note(path + ": " + note));
            }
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** Groups rows into batches that are large enough to hand to another thread. */
    private static final class Batches {
        private final Function<RawLine, Outcome> coder;
        private final OrderedTasks<List<Outcome>> tasks;
        private final Consumer<List<Outcome>> ready;
        private List<RawLine> batch = new ArrayList<>();
        private long bytes;

        Batches(Function<RawLine, Outcome> coder, OrderedTasks<List<Outcome>> tasks, Consumer<List<Outcome>> ready) {
            this.coder = coder;
            this.tasks = tasks;
            this.ready = ready;
        }

        void add(RawLine line) {
            batch.add(line);
            bytes += line.bytes().length;
            if (batch.size() >= BATCH_ROWS || bytes >= BATCH_BYTES) {
                submit();
            }
        }

        void end() {
            submit();
            tasks.flush(ready);
        }

        private void submit() {
            List<RawLine> lines = batch;
            batch = new ArrayList<>();
            bytes = 0;
            tasks.add(() -> lines.stream().map(coder).toList(), ready);
        }
    }
}
