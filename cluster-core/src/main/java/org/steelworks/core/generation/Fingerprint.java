package org.steelworks.core.generation;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * What the bits of a run depend on besides recipe and data: library build, device kind, threads, kernels, precision,
 * micro-batch shape. Workers of one run have equal fingerprints.
 *
 * @param items names and values, sorted by name
 */
public record Fingerprint(Map<String, String> items) {
    public Fingerprint {
        items = java.util.Collections.unmodifiableMap(new TreeMap<>(items));
    }

    /** One sentence naming the first item that differs, or nothing where all are equal. */
    public Optional<String> difference(Fingerprint other) {
        return mismatch(other).map(Reason::english);
    }

    /** The same as a reason. */
    public Optional<Reason> mismatch(Fingerprint other) {
        TreeMap<String, String> names = new TreeMap<>(items);
        names.putAll(other.items);
        for (String name : names.keySet()) {
            String mine = items.get(name);
            String theirs = other.items.get(name);
            if (mine == null || !mine.equals(theirs)) {
                return Optional.of(ReasonCode.FINGERPRINT_DIFFERS.of(name, theirs, mine));
            }
        }
        return Optional.empty();
    }

    /** Every item that another fingerprint has otherwise, in words such as {@code threads was 1, now 2}. */
    public List<String> changes(Fingerprint other) {
        TreeMap<String, String> names = new TreeMap<>(items);
        names.putAll(other.items);
        List<String> changes = new ArrayList<>();
        for (String name : names.keySet()) {
            String was = items.get(name);
            String now = other.items.get(name);
            if (!Objects.equals(was, now)) {
                changes.add(name + " was " + said(was) + ", now " + said(now));
            }
        }
        return changes;
    }

    private static String said(String value) {
        return value == null ? "not known" : value.isEmpty() ? "not set" : value;
    }
}
