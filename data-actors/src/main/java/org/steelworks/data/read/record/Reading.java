package org.steelworks.data.read.record;

import org.steelworks.text.encoding.Encoding;

/**
 * How much of a file is read, and how.
 *
 * @param start only records that begin at this byte on disk or behind it
 * @param end and before this one; counts for divisible files alone
 * @param longest longest record read, in bytes
 * @param encoding of the text, which tables and packed bytes do not have
 * @param characters of the longest document that is made of a text file; a longer one is cut
 */
public record Reading(long start, long end, int longest, ReadingRules rules, Encoding encoding, int characters) {
    /** Text in UTF-8, in documents of any length. */
    public Reading(long start, long end, int longest, ReadingRules rules) {
        this(start, end, longest, rules, Encoding.UTF_8, Integer.MAX_VALUE);
    }

    /** A file from its beginning to its end. */
    public static Reading whole(int longest, ReadingRules rules) {
        return new Reading(0, Long.MAX_VALUE, longest, rules);
    }

    public Reading in(Encoding other) {
        return new Reading(start, end, longest, rules, other, characters);
    }

    /** @param most characters of a document that is made of a text file */
    public Reading upTo(int most) {
        return new Reading(start, end, longest, rules, encoding, most);
    }

    public long bytes() {
        return end - start;
    }
}
