package org.steelworks.ops.run.data;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.core.spec.DataSpec;

/**
 * Resolves user-supplied shard set names, which are 0-based indices or paths.
 *
 * @param sets the recipe's shard sets, in order
 */
record SetNames(List<DataSpec.ShardSource> sets) {
    SetNames {
        sets = List.copyOf(sets);
    }

    /** Returns the index of the named set, or -1. */
    int find(String named) {
        for (int number = 0; number < sets.size(); number++) {
            if (named.equals(Integer.toString(number))
                    || same(named, sets.get(number).path())) {
                return number;
            }
        }
        return -1;
    }

    private static boolean same(String named, String path) {
        try {
            return Path.of(S3Cache.ofProcess().local(named))
                    .normalize()
                    .equals(Path.of(path).normalize());
        } catch (IllegalArgumentException noPath) {
            return false;
        }
    }

    /** Lists all sets for a message: {@code 0: /a, 1: /b}. */
    String listed() {
        List<String> listed = new ArrayList<>();
        for (int number = 0; number < sets.size(); number++) {
            listed.add(number + ": " + S3Cache.ofProcess().name(sets.get(number).path()));
        }
        return String.join(", ", listed);
    }
}
