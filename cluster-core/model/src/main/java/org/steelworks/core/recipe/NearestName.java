package org.steelworks.core.recipe;

import java.util.Collection;
import java.util.Optional;

/** Suggests the closest known name for a typo, by Levenshtein distance. */
public final class NearestName {
    private NearestName() {}

    /** Returns the closest known name within a distance of 2 or a third of the typed length, whichever is larger. */
    public static Optional<String> of(String input, Collection<String> knownNames) {
        return closestWithin(Math.max(2, input.length() / 3), input, knownNames);
    }

    /** Returns the closest known name regardless of distance, or null if there are no known names. */
    public static String atAnyDistance(String input, Collection<String> knownNames) {
        return closestWithin(Integer.MAX_VALUE - 1, input, knownNames).orElse(null);
    }

    private static Optional<String> closestWithin(int maxDistance, String input, Collection<String> knownNames) {
        String best = null;
        int bestDistance = maxDistance + 1;
        for (String name : knownNames) {
            int distance = distance(input, name);
            if (distance < bestDistance) {
                best = name;
                bestDistance = distance;
            }
        }
        return Optional.ofNullable(best);
    }

    private static int distance(String a, String b) {
        int[] row = new int[b.length() + 1];
        for (int j = 0; j <= b.length(); j++) {
            row[j] = j;
        }
        for (int i = 1; i <= a.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= b.length(); j++) {
                int above = row[j];
                int replace = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                row[j] = Math.min(replace, Math.min(above, row[j - 1]) + 1);
                diagonal = above;
            }
        }
        return row[b.length()];
    }
}
