package org.steelworks.data.read.arrow;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.arrow.flatbuf.DictionaryBatch;
import org.apache.arrow.flatbuf.Endianness;
import org.apache.arrow.flatbuf.Field;
import org.apache.arrow.flatbuf.Message;
import org.apache.arrow.flatbuf.MessageHeader;
import org.apache.arrow.flatbuf.RecordBatch;
import org.apache.arrow.flatbuf.Schema;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.DeclaredColumns;
import org.steelworks.data.read.record.ExpansionLimit;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.data.read.record.RowBytes;

/** The rows of an Arrow file as JSON objects. One batch and the dictionaries are in memory. Not thread-safe. */
public final class ArrowSource implements RecordSource {
    /** The limit on fields at all nesting levels. A corrupt schema may be cyclic. */
    private static final int MAX_FIELDS = 1 << 16;

    private final ArrowMessages file;
    private final Predicate<String> columnFilter;
    private final int maxRowBytes;
    private final RowBytes row;
    private final List<Field> fields = new ArrayList<>();
    private final List<String> names = new ArrayList<>();
    private final Map<Long, Field> dictionaryFields = new HashMap<>();
    private final Map<Long, NavigableMap<Integer, ArrowBatch.Column>> dictionaries = new HashMap<>();
    private final List<ArrowBatch.Column> columns = new ArrayList<>();
    private DeclaredColumns declaredColumns = DeclaredColumns.NONE;
    private int batchRows;
    private int index;
    private long rows;
    private long outputBudget;
    private boolean ended;

    private ArrowSource(ArrowMessages file, Predicate<String> columnFilter, int maxRowBytes) {
        this.file = file;
        this.columnFilter = columnFilter;
        this.maxRowBytes = maxRowBytes;
        this.row = new RowBytes(maxRowBytes);
        this.outputBudget = ExpansionLimit.of(file.size());
    }

    /**
     * Opens a file and reads its schema.
     *
     * @param columnFilter which columns to read
     * @param maxRowBytes the maximum row size, in bytes
     * @throws DamagedInput if nothing can be read
     */
    public static ArrowSource open(Path path, Predicate<String> columnFilter, int maxRowBytes) throws IOException {
        ArrowSource source = new ArrowSource(new ArrowMessages(path), columnFilter, maxRowBytes);
        try {
            source.readSchema();
            return source;
        } catch (IOException e) {
            source.close();
            throw e;
        } catch (RuntimeException e) {
            source.close();
            throw ArrowMessages.damaged();
        }
    }

    private void readSchema() throws IOException {
        Message message = file.next();
        if (message == null || message.headerType() != MessageHeader.Schema) {
            throw ArrowMessages.damaged();
        }
        Schema schema = (Schema) message.header(new Schema());
        if (schema.endianness() != Endianness.Little) {
            throw new DamagedInput("the Arrow file is big-endian; save the table as Parquet");
        }
        for (int i = 0; i < schema.fieldsLength() && i <= MAX_FIELDS; i++) {
            fields.add(schema.fields(i));
            names.add(String.valueOf(schema.fields(i).name()));
        }
        declaredColumns = DeclaredColumns.ofMetadata(key -> metadata(schema, key));
        List<Field> all = new ArrayList<>(fields);
        for (int i = 0; i < all.size(); i++) {
            Field field = all.get(i);
            if (field.childrenLength() > MAX_FIELDS - all.size()) {
                throw ArrowMessages.damaged();
            }
            for (int child = 0; child < field.childrenLength(); child++) {
                all.add(field.children(child));
            }
            if (field.dictionary() != null) {
                dictionaryFields.put(field.dictionary().id(), field);
            }
        }
    }

    private static String metadata(Schema schema, String key) {
        for (int i = 0; i < Math.min(schema.customMetadataLength(), MAX_FIELDS); i++) {
            if (schema.customMetadata(i).keyAsByteBuffer().equals(StandardCharsets.UTF_8.encode(key))) {
                return StandardCharsets.UTF_8
                        .decode(schema.customMetadata(i).valueAsByteBuffer())
                        .toString();
            }
        }
        return null;
    }

    /** The names of all columns. */
    public List<String> names() {
        return List.copyOf(names);
    }

    @Override
    public RawLine next() throws IOException {
        try {
            while (!ended && index >= batchRows) {
                readMessage();
            }
            return ended ? null : nextRow();
        } catch (DamagedInput e) {
            return fatalError(e);
        } catch (RuntimeException e) {
            // Corrupt offsets and lengths surface as runtime exceptions from bounds checks.
            return fatalError(ArrowMessages.damaged());
        }
    }

    private RawLine fatalError(DamagedInput damage) {
        ended = true;
        return new RawLine(rows + 1, rows++, new byte[0], damage.getMessage(), true);
    }

    private RawLine nextRow() throws DamagedInput {
        row.begin();
        for (ArrowBatch.Column column : columns) {
            row.key(column.name());
            column.write(index, row);
        }
        index++;
        boolean tooLong = row.isFull();
        byte[] bytes = row.end();
        outputBudget -= Math.max(bytes.length, row.length());
        if (outputBudget < 0) {
            throw ArrowMessages.tooLarge();
        }
        return tooLong
                ? new RawLine(
                        rows + 1,
                        rows++,
                        RawLine.excerpt(bytes),
                        "the row has more than " + maxRowBytes + " bytes",
                        false)
                : new RawLine(rows + 1, rows++, bytes, "", false);
    }

    private void readMessage() throws IOException {
        columns.clear();
        Message message = file.next();
        if (message == null) {
            ended = true;
        } else if (message.headerType() == MessageHeader.DictionaryBatch) {
            DictionaryBatch batch = (DictionaryBatch) message.header(new DictionaryBatch());
            if (!batch.isDelta()) {
                dictionaries.put(batch.id(), new TreeMap<>());
            }
            NavigableMap<Integer, ArrowBatch.Column> parts = dictionaries.get(batch.id());
            parts.put(
                    parts.isEmpty()
                            ? 0
                            : parts.lastKey() + parts.lastEntry().getValue().length(),
                    new ArrowBatch(file, batch.data(), dictionaries).dictionary(dictionaryFields.get(batch.id())));
        } else if (message.headerType() == MessageHeader.RecordBatch) {
            RecordBatch header = (RecordBatch) message.header(new RecordBatch());
            ArrowBatch batch = new ArrowBatch(file, header, dictionaries);
            for (int i = 0; i < fields.size(); i++) {
                boolean isWanted = columnFilter.test(names.get(i));
                ArrowBatch.Column column = batch.next(fields.get(i), isWanted);
                if (isWanted) {
                    columns.add(column);
                }
            }
            batchRows = Math.toIntExact(header.length());
            index = 0;
            if (batchRows < 0 || (batchRows > 0 && columns.isEmpty())) {
                throw ArrowMessages.damaged();
            }
        } else {
            throw ArrowMessages.damaged();
        }
    }

    /** The number of bytes read or skipped so far. */
    public long bytesRead() {
        return file.position();
    }

    @Override
    public DeclaredColumns declaredColumns() {
        return declaredColumns;
    }

    @Override
    public long lines() {
        return rows;
    }

    @Override
    public long blankLines() {
        return 0;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
