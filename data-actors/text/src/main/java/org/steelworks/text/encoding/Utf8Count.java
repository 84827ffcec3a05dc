package org.steelworks.text.encoding;

/**
 * Counts of the multi-byte UTF-8 sequences in a sample.
 *
 * @param valid valid sequences. One that the end of the sample truncates is not counted
 * @param invalid invalid sequences and stray bytes
 * @param leadingValid valid sequences before the first invalid one
 */
record Utf8Count(int valid, int invalid, int leadingValid) {
    static Utf8Count of(byte[] bytes) {
        int valid = 0;
        int invalid = 0;
        int leadingValid = 0;
        int i = 0;
        while (i < bytes.length) {
            int length = length(bytes[i] & 0xFF);
            if (length == 1) {
                i++;
                continue;
            }
            int present = 1;
            while (present < length && i + present < bytes.length && (bytes[i + present] & 0xC0) == 0x80) {
                present++;
            }
            if (length > 1 && present == length) {
                valid++;
                leadingValid += invalid == 0 ? 1 : 0;
            } else if (length == 0 || i + present < bytes.length) {
                invalid++;
            }
            i += present;
        }
        return new Utf8Count(valid, invalid, leadingValid);
    }

    /** The sequence length for a lead byte, or 0 if it is not a valid lead byte. */
    private static int length(int lead) {
        if (lead < 0x80) {
            return 1;
        }
        if (lead >= 0xC2 && lead < 0xE0) {
            return 2;
        }
        if (lead >= 0xE0 && lead < 0xF0) {
            return 3;
        }
        return lead >= 0xF0 && lead < 0xF5 ? 4 : 0;
    }
}
