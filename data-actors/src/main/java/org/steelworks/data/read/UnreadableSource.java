package org.steelworks.data.read;

import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RecordSource;

/** Represents an unreadable file as a single error record. */
final class UnreadableSource implements RecordSource {
    private final String problem;
    private boolean reported;

    /** @param report whether to emit the record. False if another byte range of the file reports the error */
    UnreadableSource(String problem, boolean report) {
        this.problem = problem;
        this.reported = !report;
    }

    @Override
    public RawLine next() {
        boolean first = !reported;
        reported = true;
        return first ? RawLine.unreadable(problem) : null;
    }

    @Override
    public long lines() {
        return 0;
    }

    @Override
    public long blankLines() {
        return 0;
    }

    @Override
    public void close() {}
}
