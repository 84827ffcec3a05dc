package org.steelworks.ops.platform.machine;

import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A link's bandwidth, written like {@code 10Gbit}, {@code 25 Gbit/s} or {@code 1Gbps}. */
public record LinkRate(long bitsPerSecond) {
    private static final Pattern RATE_PATTERN = Pattern.compile(
            "([0-9]{1,6}(?:\\.[0-9]{1,3})?) ?([kmgt])(?:bits?(?:/s)?|bps|b/s)", Pattern.CASE_INSENSITIVE);
    private static final Map<String, Double> UNITS = Map.of("k", 1e3, "m", 1e6, "g", 1e9, "t", 1e12);

    /** @throws IllegalArgumentException if the text is not a rate; the message shows the expected format */
    public static LinkRate of(String text) {
        Matcher matcher = RATE_PATTERN.matcher(text.strip());
        long rate = matcher.matches()
                ? Math.round(Double.parseDouble(matcher.group(1))
                        * UNITS.get(matcher.group(2).toLowerCase(Locale.ROOT)))
                : 0;
        if (rate == 0) {
            throw new IllegalArgumentException("'" + text + "' is not a network rate; write it like 10Gbit or 400Mbit");
        }
        return new LinkRate(rate);
    }

    public double bytesPerSecond() {
        return bitsPerSecond / (double) Byte.SIZE;
    }

    /** Formats the rate without spaces, in a form that {@link #of} parses. */
    @Override
    public String toString() {
        return bitsPerSecond >= 1e9
                ? number(bitsPerSecond / 1e9) + "Gbit"
                : bitsPerSecond >= 1e6 ? number(bitsPerSecond / 1e6) + "Mbit" : number(bitsPerSecond / 1e3) + "kbit";
    }

    private static String number(double value) {
        return value == Math.rint(value) ? String.valueOf((long) value) : String.valueOf(value);
    }
}
