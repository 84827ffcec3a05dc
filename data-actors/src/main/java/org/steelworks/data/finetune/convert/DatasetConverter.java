package org.steelworks.data.finetune.convert;

import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToIntFunction;
import org.steelworks.data.clean.flow.PrepareFailure;
import org.steelworks.data.clean.flow.PrepareSpec;
import org.steelworks.data.document.Reject;
import org.steelworks.data.read.Container;
import org.steelworks.data.read.OpenRecords;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RawParser;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.data.read.record.ReadOptions;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.data.read.unit.DurableStore;
import org.steelworks.text.encoding.Encoding;

/**
 * Converts a fine-tuning dataset to files of examples. Single-threaded. Holds one record at a time, plus one offset per
 * example.
 */
public final class DatasetConverter {
    private static final int PROGRESS_INTERVAL = 1_000;

    private final Request request;
    private final Listener listener;
    private final RawParser parser;
    private final Spool spool;
    private final QuarantineWriter rejects;
    private final Map<String, Long> skipped = new TreeMap<>();
    private final List<SamplingStrategy.SplitRange> read = new ArrayList<>();
    private String lastExample;
    private long records;

    /**
     * A conversion request.
     *
     * @param in files, and folders that are read recursively
     * @param out the output folder, created if necessary
     * @param rules whether to reproduce Steel-LLM's bugs
     */
    public record Request(FineTuningDataset set, List<Path> in, Path out, ReadingRules rules, Encoding encoding) {
        public Request {
            in = List.copyOf(in);
        }
    }

    /** Receives progress updates. */
    public interface Listener {
        void progress(long bytesDone, long bytesTotal, long records, long examples);
    }

    private DatasetConverter(
            Request request, RawParser parser, Listener listener, Spool spool, QuarantineWriter rejects) {
        this.request = request;
        this.parser = parser;
        this.listener = listener;
        this.spool = spool;
        this.rejects = rejects;
    }

    /**
     * Runs the conversion. Output files get their final names only when complete.
     *
     * @param tokenCounter counts a text's tokens. Called only for datasets that filter by length.
     * @throws PrepareFailure if there are no input files or no valid examples
     */
    public static TuningReport run(Request request, ToIntFunction<String> tokenCounter, Listener listener)
            throws IOException {
        TuningFiles files = TuningFiles.of(request.set(), request.in());
        Path out = Files.createDirectories(request.out());
        files.requireOutside(out);
        String name = request.set().filePrefix();
        RawParser parser =
                new RecordParser(request.set().reader(request.rules(), tokenCounter), ReadingRules.CORRECTED);
        Path quarantine = out.resolve(name + ".quarantine.jsonl");
        Path tempQuarantineFile = out.resolve(name + ".quarantine.aside");
        try (Spool spool = new Spool(out.resolve(name + ".spool"));
                QuarantineWriter rejects = new QuarantineWriter(name, tempQuarantineFile)) {
            DatasetConverter conversion = new DatasetConverter(request, parser, listener, spool, rejects);
            conversion.read(files);
            rejects.flush();
            if (rejects.count() > 0) {
                new DurableStore().publish(tempQuarantineFile, quarantine);
            } else {
                Files.deleteIfExists(quarantine);
            }
            return conversion.writeOutputs(files.notes());
        } finally {
            Files.deleteIfExists(tempQuarantineFile);
        }
    }

    private void read(TuningFiles files) throws IOException {
        long bytesDone = 0;
        for (TuningFiles.Source source : files.sources()) {
            int from = spool.size();
            read(source, bytesDone, files.bytes());
            bytesDone += source.bytes();
            int lastIndex = read.size() - 1;
            if (lastIndex >= 0 && read.get(lastIndex).name().equals(source.split())) {
                from = read.remove(lastIndex).from();
            }
            read.add(new SamplingStrategy.SplitRange(source.split(), from, spool.size()));
        }
        spool.flush();
    }

    private void read(TuningFiles.Source source, long bytesDone, long bytesTotal) throws IOException {
        Container container = Container.of(
                source.name(), source.path(), RawFormat.RECORDS, request.encoding(), ReadingRules.CORRECTED);
        ReadOptions options = ReadOptions.whole(PrepareSpec.DEFAULT_MAX_LINE_BYTES, ReadingRules.CORRECTED)
                .withEncoding(request.encoding());
        OpenRecords open = OpenRecords.open(
                source.path(), source.name(), container, request.set().columns(), options);
        try (RecordSource lines = open.records()) {
            for (RawLine line = lines.next(); line != null; line = lines.next()) {
                addRecord(source, line);
                if (++records % PROGRESS_INTERVAL == 0) {
                    listener.progress(bytesDone + open.bytesRead().getAsLong(), bytesTotal, records, spool.size());
                }
            }
        }
    }

    private void addRecord(TuningFiles.Source source, RawLine line) throws IOException {
        RawRecord record = parser.parse(line);
        if (record instanceof RawRecord.Text example) {
            lastExample = example.text();
            spool.add(lastExample);
        } else if (record instanceof RawRecord.Skipped skippedRecord) {
            skipped.merge(skippedRecord.reason(), 1L, Long::sum);
        } else if (record instanceof RawRecord.Malformed malformed) {
            rejects.add(new Reject(source.name(), line.number(), malformed.reason(), RecordParser.excerpt(line)));
        } else if (lastExample != null) {
            spool.add(lastExample);
        }
    }

    private TuningReport writeOutputs(List<String> notes) throws IOException {
        if (spool.size() == 0) {
            throw noExamplesFailure();
        }
        List<TuningReport.OutputFile> files = new ArrayList<>();
        for (SamplingStrategy.OutputFile part :
                request.set().sampling(request.rules()).outputFiles(read)) {
            String name = request.set().filePrefix() + part.suffix() + ".jsonl";
            write(part, name);
            files.add(new TuningReport.OutputFile(name, part.examples().length));
        }
        return new TuningReport(records, spool.size(), files, skipped, rejects.count(), rejects.causes(), notes);
    }

    private void write(SamplingStrategy.OutputFile part, String name) throws IOException {
        Path tempFile = request.out().resolve(name + ".whole");
        try (BufferedWriter out = Files.newBufferedWriter(tempFile, StandardCharsets.UTF_8)) {
            for (int example : part.examples()) {
                out.write(ExampleLine.withPosition(spool.line(example), part.split(), example - part.firstIndex()));
                out.write('\n');
            }
        }
        new DurableStore().publish(tempFile, request.out().resolve(name));
    }

    private PrepareFailure noExamplesFailure() {
        List<String> causes = new ArrayList<>();
        for (TuningReport.Cause cause : rejects.causes()) {
            causes.add(String.format(
                    Locale.ROOT,
                    "%,d: %s, the first in %s, line %d",
                    cause.count(),
                    cause.reason(),
                    cause.source(),
                    cause.line()));
        }
        skipped.forEach((reason, count) -> causes.add(String.format(Locale.ROOT, "%,d: %s", count, reason)));
        return new PrepareFailure("no record is an example of " + request.set().key()
                + (causes.isEmpty() ? "; the files have no records" : " (" + String.join("; ", causes) + ")")
                + "; check that --format names the dataset that these files belong to");
    }
}
