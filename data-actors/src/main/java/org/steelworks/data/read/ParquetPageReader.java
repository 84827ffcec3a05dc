package org.steelworks.data.read;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.util.Arrays;
import java.util.zip.CRC32;
import org.apache.parquet.bytes.BytesInput;
import org.apache.parquet.column.Encoding;
import org.apache.parquet.column.page.DataPage;
import org.apache.parquet.column.page.DataPageV1;
import org.apache.parquet.column.page.DataPageV2;
import org.apache.parquet.column.page.DictionaryPage;
import org.apache.parquet.column.page.PageReader;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.CompressionCodec;
import org.apache.parquet.format.DataPageHeader;
import org.apache.parquet.format.DataPageHeaderV2;
import org.apache.parquet.format.DictionaryPageHeader;
import org.apache.parquet.format.PageHeader;
import org.apache.parquet.format.PageType;
import org.steelworks.data.read.record.DamagedInput;

/**
 * Reads the pages of one Parquet column chunk one at a time, which bounds memory use. Corrupt data causes an
 * {@link UncheckedIOException} that wraps a {@link DamagedInput}. Not thread-safe.
 */
final class ParquetPageReader implements PageReader {
    /**
     * The size of the first read of a page header, whose length is not stored. Long statistics need a second, larger
     * read.
     */
    private static final int INITIAL_HEADER_BYTES = 1 << 12;

    private static final int MAX_HEADER_BYTES = 1 << 24;

    private final FileChannel file;
    private final CompressionCodec codec;
    private final long values;
    private final long end;
    private final int maxPageBytes;
    private long position;
    private long bytesRead;

    /** @param maxPageBytes the maximum size of a page, compressed or uncompressed, in bytes */
    ParquetPageReader(FileChannel file, ColumnMetaData column, int maxPageBytes) throws IOException {
        this.file = file;
        this.codec = column.getCodec();
        this.values = column.getNum_values();
        this.position = start(column);
        this.end = position + column.getTotal_compressed_size();
        this.maxPageBytes = maxPageBytes;
        if (position < 0 || column.getTotal_compressed_size() < 0 || end > file.size()) {
            throw new DamagedInput("a column lies outside of the file");
        }
    }

    /** The file offset of the column's first page. */
    static long start(ColumnMetaData column) {
        long data = column.getData_page_offset();
        boolean dictionary = column.isSetDictionary_page_offset() && column.getDictionary_page_offset() > 0;
        return dictionary ? Math.min(data, column.getDictionary_page_offset()) : data;
    }

    /** Bytes read from the file since the last call. */
    long takeBytesRead() {
        long taken = bytesRead;
        bytesRead = 0;
        return taken;
    }

    @Override
    public long getTotalValueCount() {
        return values;
    }

    @Override
    public DictionaryPage readDictionaryPage() {
        try {
            long before = position;
            PageHeader header = header();
            if (header.getType() != PageType.DICTIONARY_PAGE) {
                position = before;
                return null;
            }
            DictionaryPageHeader dictionary = required(header.getDictionary_page_header());
            byte[] page = decompressed(header);
            if (dictionary.getNum_values() > page.length) {
                throw new DamagedInput("a page is damaged (its dictionary has more values than bytes)");
            }
            return new DictionaryPage(
                    BytesInput.from(page), dictionary.getNum_values(), encoding(dictionary.getEncoding()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public DataPage readPage() {
        try {
            while (true) {
                PageHeader header = header();
                switch (header.getType()) {
                    case DATA_PAGE -> {
                        return readPageV1(header);
                    }
                    case DATA_PAGE_V2 -> {
                        return readPageV2(header);
                    }
                    case DICTIONARY_PAGE -> throw new DamagedInput("a column has two dictionaries");
                    case INDEX_PAGE -> compressed(header);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private DataPage readPageV1(PageHeader header) throws IOException {
        DataPageHeader page = required(header.getData_page_header());
        byte[] bytes = decompressed(header);
        return new DataPageV1(
                BytesInput.from(bytes),
                page.getNum_values(),
                bytes.length,
                null,
                encoding(page.getRepetition_level_encoding()),
                encoding(page.getDefinition_level_encoding()),
                encoding(page.getEncoding()));
    }

    /** Reads a version 2 data page. Its repetition and definition levels are never compressed. */
    private DataPage readPageV2(PageHeader header) throws IOException {
        DataPageHeaderV2 page = required(header.getData_page_header_v2());
        byte[] compressed = compressed(header);
        int repetitions = page.getRepetition_levels_byte_length();
        int definitions = page.getDefinition_levels_byte_length();
        int levels = repetitions + definitions;
        int length = header.getUncompressed_page_size() - levels;
        if (repetitions < 0 || definitions < 0 || levels < 0 || levels > compressed.length || length < 0) {
            throw new DamagedInput("a page is damaged (its levels have " + levels + " bytes)");
        }
        byte[] data = Arrays.copyOfRange(compressed, levels, compressed.length);
        boolean isCompressed = !page.isSetIs_compressed() || page.isIs_compressed();
        byte[] values = isCompressed ? PageCodec.decompress(codec, data, length) : data;
        return DataPageV2.uncompressed(
                page.getNum_rows(),
                page.getNum_nulls(),
                page.getNum_values(),
                BytesInput.from(compressed, 0, repetitions),
                BytesInput.from(compressed, repetitions, definitions),
                encoding(page.getEncoding()),
                BytesInput.from(values),
                null);
    }

    private byte[] decompressed(PageHeader header) throws IOException {
        return PageCodec.decompress(codec, compressed(header), header.getUncompressed_page_size());
    }

    private byte[] compressed(PageHeader header) throws IOException {
        int length = header.getCompressed_page_size();
        int decompressed = header.getUncompressed_page_size();
        if (length < 0 || decompressed < 0 || length > end - position) {
            throw new DamagedInput("a page is damaged (its length of " + length + " bytes is beyond its column)");
        }
        if (length > maxPageBytes || decompressed > maxPageBytes) {
            throw new DamagedInput("a page has " + Math.max(length, decompressed) + " bytes, more than " + maxPageBytes
                    + "; rewrite the table with smaller pages");
        }
        byte[] bytes = TableFooter.bytes(file, position, length);
        position += length;
        bytesRead += length;
        if (header.isSetCrc()) {
            CRC32 crc = new CRC32();
            crc.update(bytes);
            if ((int) crc.getValue() != header.getCrc()) {
                throw new DamagedInput("a page is damaged (its checksum is wrong)");
            }
        }
        return bytes;
    }

    private PageHeader header() throws IOException {
        if (position >= end) {
            throw new DamagedInput("a column has fewer values than its row group has rows");
        }
        for (int readSize = INITIAL_HEADER_BYTES; ; readSize = MAX_HEADER_BYTES) {
            byte[] bytes = TableFooter.bytes(file, position, (int) Math.min(readSize, end - position));
            ByteArrayInputStream in = new ByteArrayInputStream(bytes);
            try {
                PageHeader header = TableMetadata.read(in, new PageHeader());
                position += bytes.length - in.available();
                bytesRead += bytes.length - in.available();
                return header;
            } catch (IOException | RuntimeException e) {
                // The bytes are in memory, so an exception means corrupt content or that too few bytes were read.
                if (readSize == MAX_HEADER_BYTES || bytes.length < readSize) {
                    throw new DamagedInput("a page header is damaged (" + e.getMessage() + ")");
                }
            }
        }
    }

    private static Encoding encoding(org.apache.parquet.format.Encoding encoding) throws DamagedInput {
        return Encoding.valueOf(required(encoding).name());
    }

    private static <T> T required(T value) throws DamagedInput {
        if (value == null) {
            throw new DamagedInput("a page header lacks a part that its kind needs");
        }
        return value;
    }
}
