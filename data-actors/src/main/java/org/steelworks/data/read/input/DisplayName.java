package org.steelworks.data.read.input;

import java.util.regex.Pattern;

/** Formats file names for messages. Line breaks and other control characters are escaped. */
public final class DisplayName {
    /** Control characters, and the bidirectional controls that reorder a line. */
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\u202a-\\u202e\\u2066-\\u2069]");

    private DisplayName() {}

    /** Returns the name with control characters escaped. */
    public static String of(Object name) {
        return CONTROL.matcher(name.toString())
                .replaceAll(
                        match -> String.format("\\\\x%02x", (int) match.group().charAt(0)));
    }
}
