package org.steelworks.data.read;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.GZIPInputStream;
import org.apache.parquet.format.CompressionCodec;
import org.steelworks.data.read.record.DamagedInput;
import org.xerial.snappy.Snappy;

/** Decompresses Parquet pages, whose uncompressed length is known in advance. */
final class PageCodec {
    private PageCodec() {}

    /** @throws DamagedInput if the bytes do not decompress to {@code length}, or the codec is unsupported */
    static byte[] decompress(CompressionCodec codec, byte[] compressed, int length) throws DamagedInput {
        if (codec == CompressionCodec.UNCOMPRESSED) {
            return checkSize(compressed, length, compressed.length);
        }
        byte[] page = new byte[length];
        if (length == 0) {
            return page;
        }
        try {
            return switch (codec) {
                case SNAPPY -> snappy(compressed, page);
                case ZSTD ->
                    checkSize(
                            page, length, Zstd.decompressByteArray(page, 0, length, compressed, 0, compressed.length));
                case GZIP -> gzip(compressed, page);
                default ->
                    throw new DamagedInput("pages compressed with " + codec
                            + " cannot be read; rewrite the table with snappy, zstd, gzip or no compression");
            };
        } catch (DamagedInput e) {
            throw e;
        } catch (IOException | ZstdException e) {
            throw new DamagedInput("a page is damaged (" + e.getMessage() + ")");
        }
    }

    private static byte[] snappy(byte[] compressed, byte[] page) throws IOException {
        int length = Snappy.uncompressedLength(compressed);
        if (length != page.length) {
            return checkSize(page, page.length, length);
        }
        return checkSize(page, page.length, Snappy.uncompress(compressed, 0, compressed.length, page, 0));
    }

    private static byte[] gzip(byte[] compressed, byte[] page) throws IOException {
        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(compressed))) {
            return checkSize(page, page.length, in.readNBytes(page, 0, page.length));
        }
    }

    private static byte[] checkSize(byte[] page, long expected, long actual) throws DamagedInput {
        if (actual != expected) {
            throw new DamagedInput("a page is damaged (" + actual + " bytes where " + expected + " were expected)");
        }
        return page;
    }
}
