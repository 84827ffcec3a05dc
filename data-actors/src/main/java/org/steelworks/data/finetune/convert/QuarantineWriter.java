package org.steelworks.data.finetune.convert;

import java.io.BufferedWriter;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.steelworks.data.document.Reject;
import org.steelworks.data.read.unit.Quarantine;

/** Writes invalid records to a quarantine file with their location and cause, and counts the causes. */
final class QuarantineWriter implements Closeable {
    /** Reasons that differ only in their numbers count as one cause. */
    private static final Pattern NUMBERS = Pattern.compile("[0-9]+");
    /** Causes beyond this number are written to the file but not summarized. */
    private static final int MAX_CAUSES = 100;

    private final String dataset;
    private final BufferedWriter out;
    private final Map<String, TuningReport.Cause> causes = new LinkedHashMap<>();
    private long count;

    QuarantineWriter(String dataset, Path file) throws IOException {
        this.dataset = dataset;
        this.out = Files.newBufferedWriter(file, StandardCharsets.UTF_8);
    }

    void add(Reject reject) throws IOException {
        count++;
        out.write(Quarantine.line(dataset, reject));
        out.write('\n');
        String causeKey = NUMBERS.matcher(reject.reason()).replaceAll("0");
        if (causes.size() < MAX_CAUSES || causes.containsKey(causeKey)) {
            causes.merge(
                    causeKey,
                    new TuningReport.Cause(reject.reason(), 1, reject.source(), reject.line()),
                    (first, duplicate) -> first.incremented());
        }
    }

    void flush() throws IOException {
        out.flush();
    }

    long count() {
        return count;
    }

    /** Returns the causes, most frequent first. */
    List<TuningReport.Cause> causes() {
        List<TuningReport.Cause> sorted = new ArrayList<>(causes.values());
        sorted.sort(Comparator.comparingLong(TuningReport.Cause::count).reversed());
        return sorted;
    }

    @Override
    public void close() throws IOException {
        out.close();
    }
}
