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
    int find(String name) {
        for (int index = 0; index < sets.size(); index++) {
            if (name.equals(Integer.toString(index))
                    || isSamePath(name, sets.get(index).path())) {
                return index;
            }
        }
        return -1;
    }

    private static boolean isSamePath(String name, String path) {
        try {
            return Path.of(S3Cache.fromEnvironment().toLocalPath(name))
                    .normalize()
                    .equals(Path.of(path).normalize());
        } catch (IllegalArgumentException noPath) {
            return false;
        }
    }

    /** Lists all sets for a message: {@code 0: /a, 1: /b}. */
    String describe() {
        List<String> entries = new ArrayList<>();
        for (int index = 0; index < sets.size(); index++) {
            entries.add(index + ": "
                    + S3Cache.fromEnvironment().toPortableName(sets.get(index).path()));
        }
        return String.join(", ", entries);
    }
}
