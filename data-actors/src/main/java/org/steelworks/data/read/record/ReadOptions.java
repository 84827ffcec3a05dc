package org.steelworks.data.read.record;

import org.steelworks.text.encoding.Encoding;

/**
 * The byte range and options for reading a file.
 *
 * @param start the file offset at or after which a record must start
 * @param end the file offset before which a record must start. Only applies to splittable files
 * @param maxRecordBytes the maximum record size, in bytes
 * @param encoding the encoding of the decompressed text. Binary tables ignore it
 * @param maxChars the maximum length of a document from a text file. Longer documents are split
 */
public record ReadOptions(
        long start, long end, int maxRecordBytes, ReadingRules rules, Encoding encoding, int maxChars) {
    /** Reads UTF-8 text, with no character limit on documents. */
    public ReadOptions(long start, long end, int maxRecordBytes, ReadingRules rules) {
        this(start, end, maxRecordBytes, rules, Encoding.UTF_8, Integer.MAX_VALUE);
    }

    /** Reads a whole file. */
    public static ReadOptions whole(int maxRecordBytes, ReadingRules rules) {
        return new ReadOptions(0, Long.MAX_VALUE, maxRecordBytes, rules);
    }

    public ReadOptions withEncoding(Encoding other) {
        return new ReadOptions(start, end, maxRecordBytes, rules, other, maxChars);
    }

    /** @param limit the maximum number of characters in a document from a text file */
    public ReadOptions withMaxChars(int limit) {
        return new ReadOptions(start, end, maxRecordBytes, rules, encoding, limit);
    }

    public long bytes() {
        return end - start;
    }
}
