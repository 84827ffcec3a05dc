package org.steelworks.data.read.record;

import org.steelworks.text.encoding.Encoding;

/**
 * The byte range and options for reading a file.
 *
 * @param start the file offset at or after which a record must start
 * @param end the file offset before which a record must start. Only applies to splittable files
 * @param longest the maximum record size, in bytes
 * @param encoding the encoding of the decompressed text. Binary tables ignore it
 * @param characters the maximum length of a document from a text file. Longer documents are split
 */
public record Reading(long start, long end, int longest, ReadingRules rules, Encoding encoding, int characters) {
    /** Reads UTF-8 text, with no character limit on documents. */
    public Reading(long start, long end, int longest, ReadingRules rules) {
        this(start, end, longest, rules, Encoding.UTF_8, Integer.MAX_VALUE);
    }

    /** Reads a whole file. */
    public static Reading whole(int longest, ReadingRules rules) {
        return new Reading(0, Long.MAX_VALUE, longest, rules);
    }

    public Reading in(Encoding other) {
        return new Reading(start, end, longest, rules, other, characters);
    }

    /** @param most the maximum number of characters in a document from a text file */
    public Reading upTo(int most) {
        return new Reading(start, end, longest, rules, encoding, most);
    }

    public long bytes() {
        return end - start;
    }
}
