package org.steelworks.data.read;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.parquet.format.FieldRepetitionType;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.SchemaElement;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.DeclaredColumns;

/**
 * The metadata in the footer of a Parquet file.
 *
 * @param columns the top-level columns, in order
 */
record TableFooter(FileMetaData metadata, List<Column> columns) {
    private static final int MAX_FOOTER_BYTES = 64 << 20;

    /** The nesting limit of a column's type, which is read recursively. A list takes two levels. */
    private static final int MAX_DEPTH = 200;
    /** The size of the file's trailer: the footer length and the magic bytes. */
    private static final int TRAILER_BYTES = 8;

    /**
     * A top-level column.
     *
     * @param isFlat whether it holds one primitive value per row
     * @param tree its schema subtree, in preorder
     */
    record Column(String name, boolean isFlat, List<SchemaElement> tree) {
        SchemaElement element() {
            return tree.get(0);
        }
    }

    /** The names of the top-level columns. */
    List<String> names() {
        return columns.stream().map(Column::name).toList();
    }

    DeclaredColumns declaredColumns() {
        Map<String, String> values = new HashMap<>();
        if (metadata.isSetKey_value_metadata()) {
            metadata.getKey_value_metadata().forEach(entry -> values.put(entry.getKey(), entry.getValue()));
        }
        return DeclaredColumns.ofMetadata(values::get);
    }

    static TableFooter read(Path path) throws IOException {
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.READ)) {
            return read(file);
        }
    }

    /** @throws DamagedInput if the file is not a complete Parquet file */
    static TableFooter read(FileChannel file) throws IOException {
        long length = file.size();
        if (length < Container.PARQUET_MAGIC.length + TRAILER_BYTES) {
            throw new DamagedInput("the file is not a Parquet file: it has " + length + " bytes");
        }
        ByteBuffer tail = ByteBuffer.wrap(bytes(file, length - TRAILER_BYTES, TRAILER_BYTES))
                .order(ByteOrder.LITTLE_ENDIAN);
        int footerLength = tail.getInt();
        byte[] magic = new byte[Container.PARQUET_MAGIC.length];
        tail.get(magic);
        if (Arrays.equals(magic, "PARE".getBytes(StandardCharsets.US_ASCII))) {
            throw new DamagedInput("the Parquet file is encrypted; decrypt it first");
        }
        if (!Arrays.equals(magic, Container.PARQUET_MAGIC)) {
            throw new DamagedInput("the Parquet file has no end marker: it is truncated, or is not Parquet");
        }
        if (footerLength <= 0
                || footerLength > MAX_FOOTER_BYTES
                || footerLength > length - TRAILER_BYTES - Container.PARQUET_MAGIC.length) {
            throw new DamagedInput(
                    "the Parquet file's footer cannot have " + Integer.toUnsignedString(footerLength) + " bytes");
        }
        return parse(bytes(file, length - TRAILER_BYTES - footerLength, footerLength));
    }

    private static TableFooter parse(byte[] footer) throws DamagedInput {
        try {
            FileMetaData metadata = TableMetadata.read(new ByteArrayInputStream(footer), new FileMetaData());
            return new TableFooter(metadata, columns(metadata.getSchema()));
        } catch (IOException | RuntimeException e) {
            // The bytes are in memory, so any exception means corrupt content.
            throw new DamagedInput("the Parquet file's footer is damaged (" + e.getMessage() + ")");
        }
    }

    private static List<Column> columns(List<SchemaElement> schema) {
        List<Column> columns = new ArrayList<>();
        int index = 1;
        for (int i = 0; i < schema.get(0).getNum_children(); i++) {
            SchemaElement element = schema.get(index);
            boolean isFlat = !element.isSetNum_children() || element.getNum_children() == 0;
            boolean notRepeated = element.getRepetition_type() != FieldRepetitionType.REPEATED;
            int subtreeEnd = subtreeEnd(schema, index, 1);
            columns.add(new Column(
                    element.getName(), isFlat && notRepeated, List.copyOf(schema.subList(index, subtreeEnd))));
            index = subtreeEnd;
        }
        return columns;
    }

    /** Returns the index after the subtree that starts at {@code index}. The schema lists the tree in preorder. */
    private static int subtreeEnd(List<SchemaElement> schema, int index, int depth) {
        if (depth > MAX_DEPTH) {
            throw new IllegalArgumentException("a column has more than " + MAX_DEPTH + " levels");
        }
        int next = index + 1;
        for (int child = 0; child < schema.get(index).getNum_children(); child++) {
            next = subtreeEnd(schema, next, depth + 1);
        }
        return next;
    }

    /** @throws DamagedInput if the range extends past the end of the file */
    static byte[] bytes(FileChannel file, long from, int length) throws IOException {
        byte[] bytes = new byte[length];
        ByteBuffer into = ByteBuffer.wrap(bytes);
        while (into.hasRemaining()) {
            int read = file.read(into, from + into.position());
            if (read < 0) {
                throw new DamagedInput("the Parquet file ends before its data do");
            }
        }
        return bytes;
    }
}
