package org.steelworks.data.clean.flow;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.Map;
import org.steelworks.data.clean.duplicates.Signatures;
import org.steelworks.data.read.unit.Quarantine;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitFolder;
import org.steelworks.data.read.unit.UnitTally;

/**
 * Concatenates the units' output in plan order. Removes duplicates, converts unit-relative numbers to file-relative
 * ones, and samples the traces. Thread-safe.
 */
final class UnitOutputMerger {
    private static final int COPY_BYTES = 1 << 16;

    private final PreparePlan plan;
    private final UnitFolder folder;
    private final Map<Integer, UnitTally> tallies;
    private final Deduplication duplicates;

    UnitOutputMerger(PreparePlan plan, UnitFolder folder, Map<Integer, UnitTally> tallies, Deduplication duplicates) {
        this.plan = plan;
        this.folder = folder;
        this.tallies = tallies;
        this.duplicates = duplicates;
    }

    /**
     * Writes a unit's documents, omitting duplicates.
     *
     * @param duplicateBytes accumulates the bytes of dropped text per deduplicator name
     */
    void writeDocuments(Unit unit, OutputStream out, Map<String, Long> duplicateBytes) throws IOException {
        if (duplicates.mayHaveDuplicates(unit)) {
            copyWithoutDuplicates(unit, out, duplicateBytes);
        } else {
            Files.copy(folder.part(unit.number(), UnitFolder.Part.DOCUMENTS), out);
        }
    }

    /** Copies the lines of the kept documents. Consecutive ones are copied in a single write. */
    private void copyWithoutDuplicates(Unit unit, OutputStream out, Map<String, Long> duplicateBytes)
            throws IOException {
        byte[] bytes = new byte[COPY_BYTES];
        try (InputStream in = Files.newInputStream(folder.part(unit.number(), UnitFolder.Part.DOCUMENTS))) {
            long document = 0;
            boolean atLineStart = true;
            boolean keep = false;
            long lineBytes = 0;
            for (int read = in.read(bytes); read >= 0; read = in.read(bytes)) {
                int from = 0;
                for (int i = 0; i < read; i++) {
                    if (atLineStart) {
                        boolean keepNext = duplicates.deduplicatorNumber(unit, document++) == 0;
                        if (keep && !keepNext) {
                            out.write(bytes, from, i - from);
                        }
                        from = keep && keepNext ? from : i;
                        keep = keepNext;
                    }
                    atLineStart = bytes[i] == '\n';
                    if (!keep) {
                        lineBytes++;
                        if (atLineStart) {
                            String deduplicator = duplicates.droppedBy(unit, document - 1);
                            duplicateBytes.merge(deduplicator, lineBytes - DocumentText.JSON_OVERHEAD_BYTES, Long::sum);
                            lineBytes = 0;
                        }
                    }
                }
                if (keep) {
                    out.write(bytes, from, read - from);
                }
            }
        }
    }

    /** Writes the quarantined records of all units. */
    void writeQuarantine(OutputStream out) throws IOException {
        UnitOffsets starts = UnitOffsets.of(plan, tallies, UnitTally::lines);
        for (Unit unit : plan.units()) {
            long offset = starts.of(unit);
            if (offset == 0) {
                Files.copy(folder.part(unit.number(), UnitFolder.Part.QUARANTINE), out);
                continue;
            }
            try (BufferedReader lines = reader(unit, UnitFolder.Part.QUARANTINE)) {
                for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                    write(withOffset(LineJson.read(line), Quarantine.LINE, offset), out);
                }
            }
        }
    }

    /** Writes the traces of all documents, or of the sampled ones if sampling is enabled. */
    void writeTraces(OutputStream out) throws IOException {
        UnitOffsets starts = UnitOffsets.of(plan, tallies, UnitTally::records);
        boolean traceAll = plan.spec().tracesAll();
        TraceSample sample = traceAll ? null : sample();
        for (Unit unit : plan.units()) {
            if (traceAll && starts.of(unit) == 0 && !duplicates.mayHaveDuplicates(unit)) {
                Files.copy(folder.part(unit.number(), UnitFolder.Part.TRACE), out);
            } else {
                writeTraces(unit, starts.of(unit), sample, out);
            }
        }
    }

    /** Combines the units' samples into the global sample. */
    private TraceSample sample() throws IOException {
        TraceSample sample = new TraceSample(plan.spec().traceDocuments());
        for (Unit unit : plan.units()) {
            TraceHash hash = TraceHash.of(plan, unit);
            try (BufferedReader lines = reader(unit, UnitFolder.Part.TRACE)) {
                for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                    sample.offer(hash.of(index(LineJson.read(line))));
                }
            }
        }
        return sample;
    }

    private void writeTraces(Unit unit, long offset, TraceSample sample, OutputStream out) throws IOException {
        TraceHash hash = TraceHash.of(plan, unit);
        try (BufferedReader lines = reader(unit, UnitFolder.Part.TRACE);
                DuplicateTraces duplicateMarker =
                        duplicates.mayHaveDuplicates(unit) ? new DuplicateTraces(unit) : null) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                ObjectNode trace = LineJson.read(line);
                if (sample == null || sample.isCandidate(hash.of(index(trace)))) {
                    if (duplicateMarker != null) {
                        duplicateMarker.apply(trace);
                    }
                    write(withOffset(trace, BatchCleaner.INDEX, offset), out);
                }
            }
        }
    }

    private static long index(ObjectNode trace) {
        return trace.get(BatchCleaner.INDEX).longValue();
    }

    private static String withOffset(ObjectNode line, String key, long offset) {
        line.put(key, line.get(key).longValue() + offset);
        return line.toString();
    }

    private static void write(String line, OutputStream out) throws IOException {
        out.write((line + "\n").getBytes(StandardCharsets.UTF_8));
    }

    private BufferedReader reader(Unit unit, UnitFolder.Part part) throws IOException {
        return Files.newBufferedReader(folder.part(unit.number(), part), StandardCharsets.UTF_8);
    }

    /** Marks the trace entries of duplicates as dropped. Entries must arrive in index order. */
    private final class DuplicateTraces implements AutoCloseable {
        private final Unit unit;
        private final Signatures.Reader signatures;
        private long document = -1;
        private long index = -1;

        DuplicateTraces(Unit unit) throws IOException {
            this.unit = unit;
            signatures = duplicates.signatures(unit);
        }

        void apply(ObjectNode trace) throws IOException {
            if (!trace.path(BatchCleaner.KEPT).asBoolean()) {
                return;
            }
            while (index < index(trace)) {
                index = signatures.nextIndex();
                document++;
            }
            String deduplicator = duplicates.droppedBy(unit, document);
            if (deduplicator != null) {
                BatchCleaner.markDropped(trace, deduplicator);
            }
        }

        @Override
        public void close() throws IOException {
            signatures.close();
        }
    }
}
