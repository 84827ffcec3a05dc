package org.steelworks.data.pack;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.steelworks.data.read.Container;
import org.steelworks.data.read.LineSource;
import org.steelworks.data.read.OpenRecords;
import org.steelworks.data.read.RawFile;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.input.FormatDetector;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.text.encoding.Encoding;

/**
 * The tasks of a file of text or records. For uncompressed UTF-8 line files, HTML pages and
 * office documents, the task does the reading. Other files are split into records on the caller's thread. Not
 * thread-safe.
 */
final class FileTasks implements BatchTasks {
    static final int BATCH_BYTES = 1 << 17;
    private static final int BATCH_RECORDS = 2048;
    private static final int SEARCH_BYTES = 4096;
    private static final long FILE_END = Long.MAX_VALUE;

    private final InputFiles.Input file;
    private final RowEncoder encoder;
    /** Null if the format is unknown, in which case {@link #unreadableReason} holds the reason. */
    private PackInput input;

    private String unreadableReason;
    /** Null unless the file has a column of token ids. */
    private IdRowEncoder idRows;

    private boolean readsRanges;
    private long offset;
    private long recordsToSkip;
    private FileChannel channel;
    private OpenRecords stream;
    private boolean ended;

    /** Detects the file's format, and leaves nothing open. */
    FileTasks(InputFiles.Input file, InputPosition from, RowEncoder encoder) throws IOException {
        this.file = file;
        this.encoder = encoder;
        this.offset = from.offset();
        this.recordsToSkip = from.records();
        try {
            input = encoder.usesSteelLlmRules()
                    ? new PackInput(
                            file, new FormatDetector.Detection(RawFormat.JSONL, Container.LINES, Encoding.UTF_8))
                    : PackInput.openTextOrIds(file, encoder.rules().fields());
            readsRanges = input.detection().container() == Container.LINES
                    && Container.LINES.isSplittable(file.name(), file.path())
                    && input.detection().encoding() == Encoding.UTF_8;
            if (input.column().isPresent()) {
                idRows = IdRowEncoder.of(
                        input, encoder.marks(), encoder.tokenizer().vocabularySize());
            }
        } catch (FormatDetector.UnsupportedFile e) {
            unreadableReason = RejectLog.UNREAD_FILE + e.getMessage();
        }
    }

    @Override
    public boolean hasNext() {
        return !ended;
    }

    @Override
    public Callable<PackBatch> next() throws IOException {
        long skip = recordsToSkip;
        recordsToSkip = 0;
        if (input == null) {
            ended = true;
            return () -> finalBatch(List.of(new PackBatch.Rejected(0, unreadableReason, "", false)), 0);
        }
        Container container = input.detection().container();
        if (container == Container.HTML || container == Container.OFFICE) {
            ended = true;
            return () -> readDocument(skip);
        }
        if (readsRanges) {
            long start = offset;
            long end = lineStartAfter(start + BATCH_BYTES);
            offset = end;
            ended = end == FILE_END;
            return () -> readRange(start, end, skip);
        }
        return nextStreamedTask(skip);
    }

    /**
     * Returns the offset of the first line that starts after {@code from}, or {@link #FILE_END}. Lines end at LF, CR or
     * CR LF, as in {@link LineSource}.
     */
    private long lineStartAfter(long from) throws IOException {
        if (channel == null) {
            channel = FileChannel.open(file.path());
        }
        ByteBuffer bytes = ByteBuffer.allocate(SEARCH_BYTES);
        for (long position = from; channel.read(bytes.clear(), position) >= 0; position += bytes.position()) {
            int end = LineSource.lineEnd(bytes.array(), 0, bytes.position());
            if (end < bytes.position()) {
                long next = position + end + 1;
                if (bytes.get(end) == '\n') {
                    return next;
                }
                if (channel.read(bytes.clear(), next) < 0) {
                    return FILE_END;
                }
                return bytes.get(0) == '\n' ? next + 1 : next;
            }
        }
        return FILE_END;
    }

    private PackBatch readRange(long start, long end, long skip) throws IOException {
        try (RecordSource lines = lines(RawFile.openRange(file.path(), start, end))) {
            List<PackBatch.Row> rows = encode(readRemaining(lines, skip), start == 0);
            return end == FILE_END
                    ? finalBatch(rows, blankLines(lines))
                    : new PackBatch(rows, lines.lines(), blankLines(lines), end, PackBatch.Boundary.RANGE);
        }
    }

    private PackBatch readDocument(long skip) throws IOException {
        try (RecordSource parts = input.records().records()) {
            return finalBatch(encode(readRemaining(parts, skip), true), blankLines(parts));
        }
    }

    private Callable<PackBatch> nextStreamedTask(long skip) throws IOException {
        if (stream == null) {
            stream = encoder.usesSteelLlmRules() ? compressedLines() : input.records();
            skip(stream.records(), skip);
        }
        List<RawLine> records = new ArrayList<>();
        long bytes = 0;
        while (bytes < BATCH_BYTES && records.size() < BATCH_RECORDS) {
            RawLine line = read(stream.records());
            if (line == null) {
                ended = true;
                long blank = blankLines(stream.records());
                return () -> finalBatch(encode(records, true), blank);
            }
            records.add(line);
            bytes += line.bytes().length;
        }
        long end = stream.bytesRead().getAsLong();
        return () -> new PackBatch(encode(records, true), 0, 0, end, PackBatch.Boundary.NONE);
    }

    private List<PackBatch.Row> encode(List<RawLine> records, boolean fromStart) {
        return idRows == null
                ? encoder.encode(input, records, fromStart)
                : records.stream().map(idRows::encode).toList();
    }

    private OpenRecords compressedLines() throws IOException {
        RawFile.CountingStream counted = RawFile.open(file.path(), 0);
        return new OpenRecords(
                lines(RawFile.decompressed(RawFile.nameWithCompression(file.name(), file.path()), counted)),
                counted::count);
    }

    private RecordSource lines(InputStream in) {
        return new LineSource(in, 0, Long.MAX_VALUE, PackInput.MAX_LINE_BYTES, encoder.usesSteelLlmRules());
    }

    private List<RawLine> readRemaining(RecordSource source, long skip) throws IOException {
        skip(source, skip);
        List<RawLine> records = new ArrayList<>();
        for (RawLine line = read(source); line != null; line = read(source)) {
            records.add(line);
        }
        return records;
    }

    private void skip(RecordSource source, long records) throws IOException {
        for (long i = 0; i < records; i++) {
            if (read(source) == null) {
                throw new IOException("it has fewer records than the interrupted packing read");
            }
        }
    }

    private RawLine read(RecordSource source) throws IOException {
        long blank = source.blankLines();
        // Damage in a file of token ids becomes a refused row, which names its position.
        RawLine line = idRows == null ? PackInput.next(source) : source.next();
        // A blank line is reported as a problem, but Steel-LLM parses it like any other row.
        return encoder.usesSteelLlmRules() && source.blankLines() > blank
                ? new RawLine(line.number(), line.index(), line.bytes(), "", false)
                : line;
    }

    private long blankLines(RecordSource source) {
        return encoder.usesSteelLlmRules() ? 0 : source.blankLines();
    }

    private PackBatch finalBatch(List<PackBatch.Row> rows, long blankLines) {
        return new PackBatch(rows, 0, blankLines, file.bytes(), PackBatch.Boundary.FILE);
    }

    @Override
    public void close() throws IOException {
        if (channel != null) {
            channel.close();
        }
        if (stream != null) {
            stream.records().close();
        }
    }
}
