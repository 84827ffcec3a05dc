package org.steelworks.text.encoding;

/**
 * Counts of the multi-byte UTF-8 sequences in a sample.
 *
 * @param sound valid sequences. One that the end of the sample truncates is not counted
 * @param broken invalid sequences and stray bytes
 * @param first valid sequences before the first invalid one
 */
record Utf8Count(int sound, int broken, int first) {
    static Utf8Count of(byte[] bytes) {
        int sound = 0;
        int broken = 0;
        int first = 0;
        int i = 0;
        while (i < bytes.length) {
            int length = length(bytes[i] & 0xFF);
            if (length == 1) {
                i++;
                continue;
            }
            int there = 1;
            while (there < length && i + there < bytes.length && (bytes[i + there] & 0xC0) == 0x80) {
                there++;
            }
            if (length > 1 && there == length) {
                sound++;
                first += broken == 0 ? 1 : 0;
            } else if (length == 0 || i + there < bytes.length) {
                broken++;
            }
            i += there;
        }
        return new Utf8Count(sound, broken, first);
    }

    /** The sequence length for a lead byte, or 0 if it is not a valid lead byte. */
    private static int length(int first) {
        if (first < 0x80) {
            return 1;
        }
        if (first >= 0xC2 && first < 0xE0) {
            return 2;
        }
        if (first >= 0xE0 && first < 0xF0) {
            return 3;
        }
        return first >= 0xF0 && first < 0xF5 ? 4 : 0;
    }
}
