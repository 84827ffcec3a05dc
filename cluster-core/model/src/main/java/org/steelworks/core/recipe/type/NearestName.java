package org.steelworks.core.recipe.type;

import java.util.Collection;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Suggests the closest known name for a typo. Two exchanged neighbours count as one edit, like a wrong letter. */
public final class NearestName {
    private NearestName() {}

    /** Returns the closest known name within a distance of 2 or a third of the typed length, whichever is larger. */
    public static Optional<String> of(String input, Collection<String> knownNames) {
        return closestWithin(Math.max(2, input.length() / 3), input, knownNames);
    }

    /** Returns the closest known name regardless of distance, or null if there are no known names. */
    public static @Nullable String atAnyDistance(String input, Collection<String> knownNames) {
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
        int[][] edits = new int[3][b.length() + 1];
        for (int i = 0; i <= a.length(); i++) {
            int[] row = edits[i % 3];
            int[] above = edits[(i + 2) % 3];
            int[] twoAbove = edits[(i + 1) % 3];
            for (int j = 0; j <= b.length(); j++) {
                if (i == 0 || j == 0) {
                    row[j] = i + j;
                    continue;
                }
                int replace = above[j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                row[j] = Math.min(replace, Math.min(above[j], row[j - 1]) + 1);
                if (i > 1 && j > 1 && a.charAt(i - 1) == b.charAt(j - 2) && a.charAt(i - 2) == b.charAt(j - 1)) {
                    row[j] = Math.min(row[j], twoAbove[j - 2] + 1);
                }
            }
        }
        return edits[a.length() % 3][b.length()];
    }
}
