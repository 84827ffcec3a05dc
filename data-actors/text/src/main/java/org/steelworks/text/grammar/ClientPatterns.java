package org.steelworks.text.grammar;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rewrites the lookahead regexes that zod and Pydantic generate for their built-in types, because the grammar compiler
 * does not support lookahead.
 */
final class ClientPatterns {
    private static final String EMAIL_START = "^(?!\\.)(?!.*\\.\\.)";
    private static final String DECIMAL_START = "^(?!^[-+.]*$)[+-]?0*";
    private static final String DECIMAL = "^-?(0|[1-9]\\d*)(\\.\\d+)?$";
    private static final Pattern DECIMAL_LENGTH = Pattern.compile("\\(\\?=(\\[\\\\d\\.]\\{1,\\d+})0\\*\\$\\)");
    /**
     * The known suffixes after {@link #DECIMAL_START}. N stands for a count that depends on max_digits and
     * decimal_places.
     */
    private static final Set<String> DECIMAL_FORMS = Set.of(
            "\\d*\\.?\\d*$",
            "\\d*\\.?\\d{0,N}0*$",
            "(?:\\d{0,N}|(?=[\\d.]{1,N}0*$)\\d*\\.\\d*0*$)",
            "(?:\\d{0,N}|(?=[\\d.]{1,N}0*$)\\d{0,N}\\.\\d{0,N}0*$)");

    /** Versions of Unicode disagree about the pictographs that are not emoji. */
    private static final String EMOJI = "[^\\P{Emoji}\\P{Extended_Pictographic}]";

    private static final Map<String, String> KNOWN_REWRITES = Map.of(
            "^P(?:(\\d+W)|(?!.*W)(?=\\d|T\\d)(\\d+Y)?(\\d+M)?(\\d+D)?(T(?=\\d)(\\d+H)?(\\d+M)?(\\d+([.,]\\d+)?S)?)?)$",
            Formats.DURATION,
            "^(?=.{1,253}\\.?$)[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?"
                    + "(?:\\.[a-zA-Z0-9](?:[-0-9a-zA-Z]{0,61}[0-9a-zA-Z])?)*\\.?$",
            Formats.HOSTNAME,
            "^(?=[\\s\\S]*[\\p{Extended_Pictographic}\\p{Regional_Indicator}\\u20E3])"
                    + "[\\p{Extended_Pictographic}\\p{Emoji_Component}]+$",
            "(" + EMOJI + "|\\p{Regional_Indicator}|[0-9#*]\\uFE0F?\\u20E3)(" + EMOJI + "|\\p{Emoji_Component})*");

    private ClientPatterns() {}

    /**
     * Returns patterns without lookahead whose intersection implies the given pattern. An unrecognized pattern is
     * returned unchanged.
     */
    static List<String> rewrite(String pattern) {
        if (KNOWN_REWRITES.containsKey(pattern)) {
            return List.of("^(" + KNOWN_REWRITES.get(pattern) + ")$");
        }
        if (pattern.startsWith(EMAIL_START)
                && pattern.contains("@")
                && pattern.indexOf("(?", EMAIL_START.length()) < 0) {
            return List.of("^" + pattern.substring(EMAIL_START.length()), "^([^.]\\.?)*$");
        }
        String digits = pattern.startsWith(DECIMAL_START) ? pattern.substring(DECIMAL_START.length()) : "";
        if (!DECIMAL_FORMS.contains(digits.replaceAll(",\\d+}", ",N}"))) {
            return List.of(pattern);
        }
        // Pydantic leaves one branch without an end anchor, but does not accept text after the number
        Matcher length = DECIMAL_LENGTH.matcher(digits);
        return length.find()
                ? List.of(DECIMAL, "^-?0?" + length.group(1) + "$", "^-?0?" + length.replaceFirst("") + "$")
                : List.of(DECIMAL, "^-?0?" + digits);
    }
}
