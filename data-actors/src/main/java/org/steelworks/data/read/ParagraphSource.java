package org.steelworks.data.read;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import org.steelworks.data.read.record.DocumentSeparator;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RecordSource;

/** Plain text whose documents are separated by blank lines or a {@link DocumentSeparator}; line ends within a document become line feeds. */
final class ParagraphSource implements RecordSource {
    private final LineSource lines;
    private final int maxBytes;
    private RawLine nextLine;
    private boolean begun;
    private long documents;

    /**
     * @param lines a source that skips blank lines, so that a gap in line numbers separates documents
     * @param maxBytes the maximum document size, in bytes
     */
    ParagraphSource(LineSource lines, int maxBytes) {
        this.lines = lines;
        this.maxBytes = maxBytes;
    }

    @Override
    public RawLine next() throws IOException {
        if (!begun) {
            begun = true;
            nextLine = nextText();
        }
        if (nextLine == null) {
            return null;
        }
        Paragraph paragraph = new Paragraph(nextLine.number());
        RawLine line;
        do {
            line = nextLine;
            paragraph.add(line);
            nextLine = nextText();
        } while (nextLine != null && nextLine.number() == line.number() + 1);
        return paragraph.record(documents++, line.laterRecordsLost());
    }

    /** Skips separators, which leaves a gap in the line numbers. */
    private RawLine nextText() throws IOException {
        RawLine line = lines.next();
        while (line != null && DocumentSeparator.matches(line.bytes())) {
            line = lines.next();
        }
        return line;
    }

    @Override
    public long lines() {
        return lines.lines();
    }

    @Override
    public long blankLines() {
        return lines.blankLines();
    }

    @Override
    public void close() throws IOException {
        lines.close();
    }

    /** Buffers the lines of one document up to the size limit. */
    private final class Paragraph {
        private final ByteArrayOutputStream text = new ByteArrayOutputStream(1024);
        private final long number;
        private long length;
        private String problem = "";

        Paragraph(long number) {
            this.number = number;
        }

        void add(RawLine line) {
            length += line.bytes().length + 1L;
            problem = problem.isEmpty() ? line.problem() : problem;
            if (length <= maxBytes) {
                text.writeBytes(line.bytes());
                text.write('\n');
            } else if (text.size() == 0) {
                text.writeBytes(RawLine.excerpt(line.bytes()));
            }
        }

        RawLine record(long index, boolean last) {
            if (problem.isEmpty() && length > maxBytes) {
                problem = "the document has " + length + " bytes, more than " + maxBytes
                        + "; put blank lines between documents, or name the format txt-lines";
            }
            byte[] bytes = problem.isEmpty() ? text.toByteArray() : RawLine.excerpt(text.toByteArray());
            return new RawLine(number, index, bytes, problem, last);
        }
    }
}
