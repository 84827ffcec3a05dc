package org.steelworks.core.generation;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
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
        return differing(other)
                .findFirst()
                .map(name -> ReasonCode.FINGERPRINT_DIFFERS.of(name, other.item(name), item(name)));
    }

    /** Every item that another fingerprint has otherwise, in words such as {@code threads was 1, now 2}. */
    public List<String> changes(Fingerprint other) {
        return differing(other)
                .map(name -> name + " was " + said(item(name)) + ", now " + said(other.item(name)))
                .toList();
    }

    /** The same machine with another arithmetic, provided that no other item depends on it. */
    public Fingerprint with(Arithmetic arithmetic) {
        Map<String, String> changed = new TreeMap<>(items);
        arithmetic.nameIn(changed);
        return new Fingerprint(changed);
    }

    private String item(String name) {
        return name.equals(Arithmetic.ITEM) ? items.getOrDefault(name, Arithmetic.V1.number()) : items.get(name);
    }

    private Stream<String> differing(Fingerprint other) {
        return Stream.concat(items.keySet().stream(), other.items.keySet().stream())
                .distinct()
                .sorted()
                .filter(name -> !Objects.equals(items.get(name), other.items.get(name)));
    }

    private static String said(String value) {
        return value == null ? "not known" : value.isEmpty() ? "not set" : value;
    }
}
