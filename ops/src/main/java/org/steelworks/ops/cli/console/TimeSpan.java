package org.steelworks.ops.cli.console;

import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** A duration written as 90s, 45m, 12h or 30d. */
public record TimeSpan(long seconds, String text) {
    private static final Pattern SPAN = Pattern.compile("([0-9]{1,9})([smhd])");
    private static final Map<String, Long> SECONDS = Map.of("s", 1L, "m", 60L, "h", 3600L, "d", 86_400L);

    public long millis() {
        return 1000 * seconds;
    }

    @Override
    public String toString() {
        return text;
    }

    static TimeSpan of(String text) {
        Matcher matcher = SPAN.matcher(text);
        if (!matcher.matches()) {
            throw new TypeConversionException(
                    "'" + text + "' is not a duration: write a whole number with s, m, h or d, such as 30d");
        }
        return new TimeSpan(Long.parseLong(matcher.group(1)) * SECONDS.get(matcher.group(2)), text);
    }

    /** The picocli converter. */
    public static final class Converter implements ITypeConverter<TimeSpan> {
        @Override
        public TimeSpan convert(String text) {
            return of(text);
        }
    }
}
