package org.steelworks.core.generation;

import java.util.Arrays;
import java.util.Map;

/**
 * How DPO and GRPO runs order their computations. All versions compute the same function but round differently, so the version is
 * an item of the fingerprint, and a run changes it only in a new chapter.
 */
public enum Arithmetic {
    /** Each answer is computed with its own copy of the prompt. Fingerprints without the item have this version. */
    V1,
    /**
     * A group or pair computes its prompt once, the head computes only the trained tokens, several groups are generated in one
     * batch, and attention reads the KV cache in place. On a CPU, the CPU decoder generates for dense models.
     */
    V2;

    /** The version of new runs, and of inference. */
    public static final Arithmetic NEWEST = V2;

    static final String ITEM = "arithmetic";

    /** The version that a fingerprint names. One of a later release gives the newest, whose fingerprint will then differ. */
    public static Arithmetic of(Fingerprint fingerprint) {
        String named = fingerprint.items().getOrDefault(ITEM, V1.number());
        return Arrays.stream(values())
                .filter(version -> version.number().equals(named))
                .findFirst()
                .orElse(NEWEST);
    }

    /** Makes the items of a fingerprint name this version. */
    public void nameIn(Map<String, String> items) {
        if (this == V1) {
            items.remove(ITEM);
        } else {
            items.put(ITEM, number());
        }
    }

    String number() {
        return name().substring(1);
    }
}
