package org.steelworks.data.read.input;

import java.util.regex.Pattern;

/** Formats file names for messages. Line breaks and other control characters are escaped. */
public final class DisplayName {
    private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");

    private DisplayName() {}

    /** Returns the name with control characters escaped. */
    public static String of(Object name) {
        return CONTROL.matcher(name.toString())
                .replaceAll(
                        match -> String.format("\\\\x%02x", (int) match.group().charAt(0)));
    }
}
