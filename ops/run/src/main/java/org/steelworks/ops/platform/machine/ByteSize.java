package org.steelworks.ops.platform.machine;

import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Formats and parses byte sizes in binary units (KiB, MiB and so on). */
public final class ByteSize {
    private static final List<String> UNITS = List.of("B", "KiB", "MiB", "GiB", "TiB");
    private static final Pattern SIZE = Pattern.compile("([1-9][0-9]{0,5}) ?(B|[KMGT]iB)");

    private ByteSize() {}

    /** Formats a size, such as {@code 1.5 GiB}. */
    public static String format(long bytes) {
        int unit = Math.min(UNITS.size() - 1, (63 - Long.numberOfLeadingZeros(Math.max(1, bytes))) / 10);
        return unit == 0
                ? bytes + " B"
                : String.format(Locale.ROOT, "%.1f %s", bytes / (double) (1L << (10 * unit)), UNITS.get(unit));
    }

    /** Reads a text such as {@code 200GiB}; empty if it is not a size. */
    public static OptionalLong parse(String format) {
        Matcher size = SIZE.matcher(format);
        return size.matches()
                ? OptionalLong.of(Long.parseLong(size.group(1)) << (10 * UNITS.indexOf(size.group(2))))
                : OptionalLong.empty();
    }
}
