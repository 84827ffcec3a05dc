package org.steelworks.text.grammar;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Regexes for the string formats of JSON Schema's {@code format} keyword. Each accepts the common values on which
 * validators agree. Repetitions before a required part are bounded, because a small model could otherwise repeat them
 * forever.
 */
final class Formats {
    private static final String DATE =
            "([1-9]\\d{3}-((0[13578]|1[02])-(0[1-9]|[12]\\d|3[01])|(0[469]|11)-(0[1-9]|[12]\\d|30)"
                    + "|02-(0[1-9]|1\\d|2[0-8]))|([1-9]\\d(0[48]|[2468][048]|[13579][26])|([2468][048]|[13579][26])00)-02-29)";
    /** Some validators refuse the offset -00:00. */
    private static final String TIME =
            "([01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(\\.\\d{1,6})?(Z|(\\+(0\\d|1[0-4])|-(0[1-9]|1[0-2])):[0-5]\\d)";

    private static final String HEX = "[0-9a-fA-F]";
    private static final String OCTET = "(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
    private static final String IPV4 = "(" + OCTET + "\\.){3}" + OCTET;
    private static final String IPV6 = ipv6();
    private static final String IPV4_INTERFACE = IPV4 + "/(3[0-2]|[12]?\\d)";
    private static final String IPV6_INTERFACE = IPV6 + "/(12[0-8]|1[01]\\d|[1-9]?\\d)";
    /** At most 49 characters, so that five labels fit the 253 of a host name. */
    private static final String LABEL = "[a-zA-Z0-9](-?[a-zA-Z0-9]){0,24}";

    private static final String DOMAIN = "(" + LABEL + "\\.){1,4}[a-zA-Z]{2,24}";
    private static final String EMAIL = "[\\w+'-](\\.?[\\w+'-]){0,31}@(" + LABEL + "\\.){1,3}[a-zA-Z]{2,24}";
    private static final String URI_TEXT = "([\\w.~!$&'()*+,;=:@/?-]|%" + HEX + "{2})*";
    private static final String PORT = "(:([1-9]\\d{0,3}|[1-5]\\d{4}|6[0-4]\\d{3}))?";
    private static final String AFTER_HOST = PORT + "([/?]" + URI_TEXT + ")?(#" + URI_TEXT + ")?";

    static final String HOSTNAME = "(" + LABEL + "\\.){0,4}" + LABEL;
    /** The syntax of RFC 3339, appendix A. */
    static final String DURATION = "P(#W|(#Y(#M(#D)?)?|#M(#D)?|#D)(@)?|@)"
            .replace("@", "T(#H(#M(#S)?)?|#M(#S)?|#S)")
            .replace("#", "\\d{1,6}");

    private static final Map<String, String> PATTERNS = patterns();

    private Formats() {}

    /**
     * The pattern of a format, or empty if the format is unknown.
     *
     * @param hasNoPatternKeyword whether the schema has no pattern of its own. A URI must then be an HTTP(S) URL, because clients use
     *     the same format for types that accept nothing else
     */
    static Optional<String> pattern(String format, boolean hasNoPatternKeyword) {
        String body = format.equals("uri") && !hasNoPatternKeyword
                ? "[a-z][a-z0-9+.-]{0,19}:(//" + HOSTNAME + AFTER_HOST + "|(///)?[\\w+]" + URI_TEXT + ")"
                : PATTERNS.get(format);
        return Optional.ofNullable(body).map(known -> "^(" + known + ")$");
    }

    static Set<String> names() {
        return PATTERNS.keySet();
    }

    private static Map<String, String> patterns() {
        Map<String, String> all = new LinkedHashMap<>();
        all.put("date", DATE);
        all.put("time", TIME);
        all.put("date-time", DATE + "T" + TIME);
        all.put("duration", DURATION);
        all.put("email", EMAIL);
        all.put("name-email", "[a-zA-Z]{1,20}( [a-zA-Z]{1,20}){0,3} <" + EMAIL + ">");
        all.put("hostname", HOSTNAME);
        all.put("uri", "https?://(" + DOMAIN + "|localhost|" + IPV4 + ")" + AFTER_HOST);
        all.put("uuid", "#{8}(-#{4}){3}-#{12}".replace("#", HEX));
        for (int version : new int[] {1, 3, 4, 5, 6, 7, 8}) {
            all.put("uuid" + version, ("#{8}-#{4}-" + version + "#{3}-[89abAB]#{3}-#{12}").replace("#", HEX));
        }
        all.put("ipv4", IPV4);
        all.put("ipv6", IPV6);
        all.put("ipvanyaddress", IPV4 + "|" + IPV6);
        for (String kind : List.of("interface", "network")) {
            all.put("ipv4" + kind, IPV4_INTERFACE);
            all.put("ipv6" + kind, IPV6_INTERFACE);
            all.put("ipvany" + kind, IPV4_INTERFACE + "|" + IPV6_INTERFACE);
        }
        all.put("base64", "(#{4})*(#{2}==|#{3}=)?".replace("#", "[a-zA-Z0-9+/]"));
        all.put("base64url", "(#{4})*(#{2}(==)?|#{3}=?)?".replace("#", "[\\w-]"));
        all.put("fraction", "-?\\d{1,18}(/[1-9]\\d{0,17})?");
        for (String unconstrainedFormat : List.of("binary", "password", "path", "file-path", "directory-path")) {
            all.put(unconstrainedFormat, "[^]*");
        }
        return Collections.unmodifiableMap(all);
    }

    /** Eight groups, or at most seven around a double colon. */
    private static String ipv6() {
        StringBuilder forms = new StringBuilder("((#:){7}#|(#:){7}:|::(#(:#){0,6})?");
        for (int before = 1; before < 7; before++) {
            forms.append("|(#:){" + before + "}:(#(:#){0," + (6 - before) + "})?");
        }
        return forms.append(")").toString().replace("#", HEX + "{1,4}");
    }
}
