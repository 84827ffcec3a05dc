package org.steelworks.ops.examples;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.parquet.bytes.BytesUtils;
import org.apache.parquet.format.ColumnChunk;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.CompressionCodec;
import org.apache.parquet.format.ConvertedType;
import org.apache.parquet.format.DataPageHeader;
import org.apache.parquet.format.Encoding;
import org.apache.parquet.format.FieldRepetitionType;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.PageHeader;
import org.apache.parquet.format.PageType;
import org.apache.parquet.format.RowGroup;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.format.Type;
import org.apache.parquet.format.Util;

/**
 * Encodes a small table of strings as Parquet, with one uncompressed page per column. Parquet's own file writer needs
 * Hadoop.
 */
final class StringTable {
    private static final byte[] MAGIC = "PAR1".getBytes(StandardCharsets.US_ASCII);

    private StringTable() {}

    /** @param rows objects with the same keys, whose values are strings */
    static byte[] toParquet(List<? extends JsonNode> rows) throws IOException {
        List<String> names = new ArrayList<>();
        rows.get(0).fieldNames().forEachRemaining(names::add);
        List<SchemaElement> schema =
                new ArrayList<>(List.of(new SchemaElement("schema").setNum_children(names.size())));
        List<ColumnChunk> columns = new ArrayList<>();
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        file.write(MAGIC);
        for (String name : names) {
            schema.add(new SchemaElement(name)
                    .setType(Type.BYTE_ARRAY)
                    .setConverted_type(ConvertedType.UTF8)
                    .setRepetition_type(FieldRepetitionType.REQUIRED));
            columns.add(appendColumn(file, name, rows));
        }
        int footerStart = file.size();
        RowGroup group = new RowGroup(columns, footerStart - MAGIC.length, rows.size());
        Util.writeFileMetaData(new FileMetaData(1, schema, rows.size(), List.of(group)), file);
        BytesUtils.writeIntLittleEndian(file, file.size() - footerStart);
        file.write(MAGIC);
        return file.toByteArray();
    }

    private static ColumnChunk appendColumn(ByteArrayOutputStream file, String name, List<? extends JsonNode> rows)
            throws IOException {
        ByteArrayOutputStream page = new ByteArrayOutputStream();
        for (JsonNode row : rows) {
            byte[] value = row.get(name).textValue().getBytes(StandardCharsets.UTF_8);
            BytesUtils.writeIntLittleEndian(page, value.length);
            page.write(value);
        }
        int start = file.size();
        DataPageHeader values = new DataPageHeader(rows.size(), Encoding.PLAIN, Encoding.RLE, Encoding.RLE);
        Util.writePageHeader(
                new PageHeader(PageType.DATA_PAGE, page.size(), page.size()).setData_page_header(values), file);
        page.writeTo(file);
        int bytes = file.size() - start;
        return new ColumnChunk(start)
                .setMeta_data(new ColumnMetaData(
                        Type.BYTE_ARRAY,
                        List.of(Encoding.PLAIN),
                        List.of(name),
                        CompressionCodec.UNCOMPRESSED,
                        rows.size(),
                        bytes,
                        bytes,
                        start));
    }
}
