package org.steelworks.core.spec;

import java.util.List;

/** Glob patterns of parameter names, in which {@code *} is any text and {@code ?} is any one character. */
public final class NamePattern {
    private NamePattern() {}

    static boolean matchesAny(List<String> globs, String name) {
        return globs.stream().anyMatch(glob -> matches(glob, name));
    }

    public static boolean matches(String glob, String name) {
        int star = -1;
        int resume = 0;
        int g = 0;
        int n = 0;
        while (n < name.length()) {
            if (g < glob.length() && glob.charAt(g) == '*') {
                star = g++;
                resume = n;
            } else if (g < glob.length() && (glob.charAt(g) == '?' || glob.charAt(g) == name.charAt(n))) {
                g++;
                n++;
            } else if (star >= 0) {
                g = star + 1;
                n = ++resume;
            } else {
                return false;
            }
        }
        while (g < glob.length() && glob.charAt(g) == '*') {
            g++;
        }
        return g == glob.length();
    }
}
