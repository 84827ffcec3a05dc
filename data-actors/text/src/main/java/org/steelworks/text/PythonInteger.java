package org.steelworks.text;

import java.math.BigInteger;

/** Parses decimal integers with the same syntax as Python's {@code int}. */
public final class PythonInteger {
    /** Python rejects longer numbers. */
    private static final int MAX_DIGITS = 4300;

    private PythonInteger() {}

    /** Whether {@code text} is an integer and not below {@code min}. */
    public static boolean isAtLeast(String text, long min) {
        String digits = digits(PythonText.strip(text));
        return digits != null && new BigInteger(digits).compareTo(BigInteger.valueOf(min)) >= 0;
    }

    /**
     * Normalizes an integer to a sign and ASCII digits, or returns null if it is invalid. Accepts digits of any script,
     * and single underscores between digits.
     */
    private static String digits(String text) {
        StringBuilder digits = new StringBuilder();
        int start = !text.isEmpty() && (text.charAt(0) == '+' || text.charAt(0) == '-') ? 1 : 0;
        boolean afterDigit = false;
        int next;
        for (int i = start; i < text.length(); i = next) {
            int c = text.codePointAt(i);
            next = i + Character.charCount(c);
            if (c == '_' && afterDigit && next < text.length()) {
                afterDigit = false;
            } else if (PythonCharacters.isDigit(c)) {
                digits.append(Character.digit(c, 10));
                afterDigit = true;
            } else {
                return null;
            }
        }
        if (digits.isEmpty() || digits.length() > MAX_DIGITS) {
            return null;
        }
        return (text.charAt(0) == '-' ? "-" : "") + digits;
    }
}
