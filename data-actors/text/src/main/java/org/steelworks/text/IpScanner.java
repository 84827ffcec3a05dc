package org.steelworks.text;

import static org.steelworks.text.PythonCharacters.isAsciiLetterOrDigit;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Replaces IPv4 addresses and unabbreviated IPv6 addresses in one pass. The pattern is only tried at digits before a
 * dot or colon. By default no word boundary is required, so digits around an address remain. Immutable.
 *
 * @param replacement the literal replacement for each address
 * @param strict whether to ignore matches inside a longer number or word, and IPv4 matches without a three-digit
 *     octet. {@code 4.1.2.3} and {@code 17.4.1.2} are more often section or version numbers
 */
public record IpScanner(String replacement, boolean strict) {
    private static final String OCTET = "(?:1[0-9][0-9]|2[0-4][0-9]|25[0-5]|[1-9][0-9]|[0-9])";
    private static final String DOTTED = "(?:1[0-9][0-9]\\.|2[0-4][0-9]\\.|25[0-5]\\.|[1-9][0-9]\\.|[0-9]\\.)";
    /** Decimal digits of any script count in the hexadecimal groups. */
    private static final String GROUP = "[" + Unicode13.DIGIT_CLASS + "a-fA-F]{1,4}";

    private static final Pattern ADDRESS = Pattern.compile(DOTTED + "{3}" + OCTET + "|(?:" + GROUP + ":){7}" + GROUP);

    private static final int GROUP_DIGITS = 4;

    private static final int MAX_OCTET_DIGITS = 3;

    /** Replaces all addresses. Returns the same instance if there are none. */
    public String replace(String text) {
        char[] chars = text.toCharArray();
        Matcher matcher = null;
        CharBuilder out = null;
        int copied = 0;
        for (int separator = nextSeparator(chars, 1); separator >= 0; separator = nextSeparator(chars, separator + 1)) {
            for (int start = groupStart(text, separator, copied);
                    start < separator;
                    start = text.offsetByCodePoints(start, 1)) {
                matcher = matcher == null ? ADDRESS.matcher(text) : matcher;
                if (matcher.region(start, text.length()).lookingAt()
                        && (!strict || isAddress(text, start, matcher.end()))) {
                    out = out == null ? new CharBuilder(chars.length) : out;
                    out.append(chars, copied, start);
                    out.append(replacement);
                    copied = matcher.end();
                    break;
                }
            }
            separator = Math.max(separator, copied - 1);
        }
        if (out == null) {
            return text;
        }
        out.append(chars, copied, chars.length);
        return out.toString();
    }

    private static boolean isAddress(String text, int start, int end) {
        char separator = text.substring(start, end).indexOf(':') >= 0 ? ':' : '.';
        boolean atWordBoundary = (start == 0 || !isAsciiLetterOrDigit(text.charAt(start - 1)))
                && (end == text.length() || !isAsciiLetterOrDigit(text.charAt(end)));
        boolean continues =
                extendsAddress(text, separator, start - 1, start - 2) || extendsAddress(text, separator, end, end + 1);
        return atWordBoundary && !continues && (separator == ':' || hasThreeDigitOctet(text, start, end));
    }

    /** Whether the separator is at index {@code at}, and the character at {@code next} would extend the address. */
    private static boolean extendsAddress(String text, char separator, int at, int next) {
        return Math.min(at, next) >= 0
                && Math.max(at, next) < text.length()
                && text.charAt(at) == separator
                && isAsciiLetterOrDigit(text.charAt(next))
                && (separator == ':' || Character.isDigit(text.charAt(next)));
    }

    private static boolean hasThreeDigitOctet(String text, int start, int end) {
        int digits = 0;
        for (int i = start; i < end && digits < MAX_OCTET_DIGITS; i++) {
            digits = text.charAt(i) == '.' ? 0 : digits + 1;
        }
        return digits == MAX_OCTET_DIGITS;
    }

    /** The index of the next dot or colon between two decimal or hexadecimal digits, or -1. */
    private static int nextSeparator(char[] chars, int from) {
        for (int i = from; i + 1 < chars.length; i++) {
            char c = chars[i];
            if ((c == '.' || c == ':')
                    && isHexadecimal(Character.codePointAt(chars, i + 1))
                    && isHexadecimal(Character.codePointBefore(chars, i))) {
                return i;
            }
        }
        return -1;
    }

    /** The start of the one to four digits before a separator, but not before {@code minStart}. */
    private static int groupStart(String text, int separator, int minStart) {
        int start = separator;
        for (int digits = 0; digits < GROUP_DIGITS && start > minStart; digits++) {
            int codePoint = text.codePointBefore(start);
            if (!isHexadecimal(codePoint)) {
                break;
            }
            start -= Character.charCount(codePoint);
        }
        return start;
    }

    private static boolean isHexadecimal(int c) {
        return (c >= '0' && c <= '9')
                || (c >= 'a' && c <= 'f')
                || (c >= 'A' && c <= 'F')
                || (c >= 0x80 && PythonCharacters.isDigit(c));
    }
}
