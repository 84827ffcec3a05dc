package org.steelworks.data.clean.flow;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.data.read.record.ReadingRules;

/**
 * The configuration of a preprocessing job. The output documents depend only on {@code sets} and {@code rules}.
 *
 * @param sets the input sets, with distinct names. Each becomes one file of documents.
 * @param out the output folder, created if necessary
 * @param rules how malformed input is handled
 * @param traceDocuments the number of documents in {@code trace.jsonl}, at most {@link #MAX_TRACE_SAMPLE}. 0 disables the
 *     trace, and {@link #TRACE_ALL} traces every document.
 * @param parallelism the number of batches cleaned concurrently
 * @param unitBytes the size of a unit on disk
 * @param longestLine the maximum line length in bytes. Each concurrent batch may use a few times this much memory.
 */
@RecordBuilder
public record PrepareSpec(
        List<InputSet> sets,
        Path out,
        ReadingRules rules,
        int traceDocuments,
        int parallelism,
        long unitBytes,
        int longestLine)
        implements PrepareSpecBuilder.With {
    /** Every document is traced. */
    public static final int TRACE_ALL = Integer.MAX_VALUE;

    /** Limits memory use, since each running unit holds the hashes of a full sample. */
    public static final int MAX_TRACE_SAMPLE = 1_000_000;

    public static final long DEFAULT_UNIT_BYTES = 16L << 20;
    public static final int DEFAULT_MAX_LINE_BYTES = 64 << 20;

    public PrepareSpec {
        sets = List.copyOf(sets);
        if (sets.isEmpty()) {
            throw new IllegalArgumentException("nothing to clean: name at least one input set");
        }
        if (sets.stream().map(InputSet::name).distinct().count() < sets.size()) {
            throw new IllegalArgumentException("two input sets have the same name; each becomes a file of that name");
        }
        if (parallelism < 1 || unitBytes < 1 || longestLine < 1) {
            throw new IllegalArgumentException("parallelism " + parallelism + ", unit bytes " + unitBytes
                    + " and longest line " + longestLine + " must be at least 1");
        }
        if (traceDocuments < 0 || (traceDocuments > MAX_TRACE_SAMPLE && traceDocuments != TRACE_ALL)) {
            throw new IllegalArgumentException("a trace of " + traceDocuments + " documents is not from 0 to "
                    + MAX_TRACE_SAMPLE + "; trace all of them, or fewer");
        }
    }

    /**
     * Returns the number of documents to trace.
     *
     * @param all whether to trace every document if no sample size is given
     * @param sample the sample size, or 0 if not given
     */
    public static int documents(boolean all, int sample) {
        return sample > 0 ? sample : all ? TRACE_ALL : 0;
    }

    /** Whether {@code trace.jsonl} is written. */
    public boolean trace() {
        return traceDocuments > 0;
    }

    /** Whether every document is traced. */
    public boolean tracesAll() {
        return traceDocuments == TRACE_ALL;
    }

    /** Creates a spec with the corrected rules, no trace and default sizes. */
    public static PrepareSpec of(List<InputSet> sets, Path out, int parallelism) {
        return new PrepareSpec(
                sets, out, ReadingRules.CORRECTED, 0, parallelism, DEFAULT_UNIT_BYTES, DEFAULT_MAX_LINE_BYTES);
    }

    /** Traces a sample of the given size. */
    public PrepareSpec withTraceSample(int documents) {
        return withTraceDocuments(documents);
    }

    public PrepareSpec withMaxLineBytes(int bytes) {
        return withLongestLine(bytes);
    }
}
