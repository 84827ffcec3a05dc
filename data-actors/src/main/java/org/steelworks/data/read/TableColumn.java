package org.steelworks.data.read;

import com.fasterxml.jackson.core.io.NumberOutput;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.List;
import org.apache.parquet.ParquetRuntimeException;
import org.apache.parquet.VersionParser;
import org.apache.parquet.column.ColumnDescriptor;
import org.apache.parquet.column.ColumnReader;
import org.apache.parquet.column.impl.ColumnReaderImpl;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.ConvertedType;
import org.apache.parquet.format.FieldRepetitionType;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.io.api.PrimitiveConverter;
import org.apache.parquet.schema.PrimitiveType;
import org.apache.parquet.schema.PrimitiveType.PrimitiveTypeName;
import org.apache.parquet.schema.Type.Repetition;
import org.steelworks.data.read.record.RowBytes;

/** The values of one column of a row group, in the order of the rows. Not thread-safe. */
final class TableColumn implements TableCells {
    private final String name;
    private final PrimitiveTypeName primitiveType;
    private final boolean isJson;
    private final int maxDefinitionLevel;
    private final ParquetPageReader pages;
    private final ColumnReader values;

    /** Opens a flat column, which has one primitive value per row. */
    TableColumn(FileChannel file, TableFooter.Column column, ColumnMetaData chunk, String createdBy, int maxPageBytes)
            throws IOException {
        this(
                file,
                List.of(column.name()),
                column.element(),
                0,
                column.element().getRepetition_type() == FieldRepetitionType.OPTIONAL ? 1 : 0,
                chunk,
                createdBy,
                maxPageBytes);
    }

    /**
     * Reads the first page. Corrupt data causes a {@link org.steelworks.data.read.record.DamagedInput} or any runtime
     * exception.
     *
     * @param maxRepetitionLevel the maximum repetition level
     * @param maxDefinitionLevel the definition level of a non-null value
     */
    TableColumn(
            FileChannel file,
            List<String> path,
            SchemaElement element,
            int maxRepetitionLevel,
            int maxDefinitionLevel,
            ColumnMetaData chunk,
            String createdBy,
            int maxPageBytes)
            throws IOException {
        boolean optional = element.getRepetition_type() == FieldRepetitionType.OPTIONAL;
        this.name = element.getName();
        this.primitiveType = primitiveType(chunk);
        this.isJson = element.getConverted_type() == ConvertedType.JSON;
        this.maxDefinitionLevel = maxDefinitionLevel;
        this.pages = new ParquetPageReader(file, chunk, maxPageBytes);
        PrimitiveType type = new PrimitiveType(
                optional ? Repetition.OPTIONAL : Repetition.REQUIRED, primitiveType, element.getType_length(), name);
        this.values = new ColumnReaderImpl(
                new ColumnDescriptor(path.toArray(String[]::new), type, maxRepetitionLevel, maxDefinitionLevel),
                pages,
                new PrimitiveConverter() {},
                version(createdBy));
    }

    @Override
    public void writeTo(RowBytes row) {
        row.key(name);
        writeValue(row);
    }

    /** Writes the current value without a key, and advances. */
    void writeValue(RowBytes row) {
        if (values.getCurrentDefinitionLevel() < maxDefinitionLevel) {
            row.literal("null");
        } else {
            switch (primitiveType) {
                case BINARY, FIXED_LEN_BYTE_ARRAY -> {
                    if (isJson) {
                        row.json(values.getBinary().getBytesUnsafe());
                    } else {
                        row.string(values.getBinary().getBytesUnsafe());
                    }
                }
                case INT32 -> row.literal(Integer.toString(values.getInteger()));
                case INT64 -> row.literal(Long.toString(values.getLong()));
                // The output of Float.toString and Double.toString changed in Java 19.
                case FLOAT -> row.literal(NumberOutput.toString(values.getFloat(), true));
                case DOUBLE -> row.literal(NumberOutput.toString(values.getDouble(), true));
                case BOOLEAN -> row.literal(Boolean.toString(values.getBoolean()));
                case INT96 -> row.literal("null");
            }
        }
        values.consume();
    }

    /** The definition level of the current value or null entry. */
    int definitionLevel() {
        return values.getCurrentDefinitionLevel();
    }

    /** The repetition level of the current value. Level 0 starts a new row. */
    int repetitionLevel() {
        return values.getCurrentRepetitionLevel();
    }

    /** Skips a null entry. */
    void skip() {
        values.consume();
    }

    @Override
    public long takeBytesRead() {
        return pages.takeBytesRead();
    }

    private static PrimitiveTypeName primitiveType(ColumnMetaData chunk) {
        return switch (chunk.getType()) {
            case BOOLEAN -> PrimitiveTypeName.BOOLEAN;
            case INT32 -> PrimitiveTypeName.INT32;
            case INT64 -> PrimitiveTypeName.INT64;
            case INT96 -> PrimitiveTypeName.INT96;
            case FLOAT -> PrimitiveTypeName.FLOAT;
            case DOUBLE -> PrimitiveTypeName.DOUBLE;
            case BYTE_ARRAY -> PrimitiveTypeName.BINARY;
            case FIXED_LEN_BYTE_ARRAY -> PrimitiveTypeName.FIXED_LEN_BYTE_ARRAY;
        };
    }

    /** The reader works around bugs of some early Parquet writers. An unknown writer is assumed to be correct. */
    private static VersionParser.ParsedVersion version(String createdBy) {
        try {
            return createdBy == null ? null : VersionParser.parse(createdBy);
        } catch (VersionParser.VersionParseException | ParquetRuntimeException e) {
            return null;
        }
    }
}
