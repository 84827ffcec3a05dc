package org.steelworks.text.chat.template;

import java.time.format.DateTimeFormatter;
import java.util.Locale;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.RenderContext;

/** Formats the current time with Python's {@code strftime} directives. */
final class TimeText {
    private TimeText() {}

    static MarkedText of(RenderContext run, String format) {
        StringBuilder text = new StringBuilder();
        for (int at = 0; at < format.length(); at++) {
            char c = format.charAt(at);
            if (c != '%' || at + 1 == format.length()) {
                text.append(c);
                continue;
            }
            boolean unpadded = format.charAt(at + 1) == '-' && at + 2 < format.length();
            at += unpadded ? 2 : 1;
            text.append(directive(run, format.charAt(at), unpadded));
        }
        return MarkedText.of(text.toString());
    }

    private static String directive(RenderContext run, char code, boolean unpadded) {
        String pattern =
                switch (code) {
                    case 'a' -> "EEE";
                    case 'A' -> "EEEE";
                    case 'b', 'h' -> "MMM";
                    case 'B' -> "MMMM";
                    case 'd' -> "dd";
                    case 'm' -> "MM";
                    case 'y' -> "yy";
                    case 'Y' -> "yyyy";
                    case 'H' -> "HH";
                    case 'I' -> "hh";
                    case 'M' -> "mm";
                    case 'S' -> "ss";
                    case 'f' -> "SSSSSS";
                    case 'j' -> "DDD";
                    case 'p' -> "a";
                    case 'F' -> "yyyy-MM-dd";
                    case 'T' -> "HH:mm:ss";
                    case 'R' -> "HH:mm";
                    case 'D' -> "MM/dd/yy";
                    case '%' -> "'%'";
                    case 'n' -> "'\n'";
                    case 't' -> "'\t'";
                    default -> throw run.unsupported("the form %" + code + " of a date");
                };
        String text = DateTimeFormatter.ofPattern(pattern, Locale.ENGLISH).format(run.now());
        return unpadded ? text.replaceFirst("^0+(?=.)", "") : text;
    }
}
