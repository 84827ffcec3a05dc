package org.steelworks.data.clean.flow;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.data.clean.Deduplicator;
import org.steelworks.data.clean.Likeness;
import org.steelworks.data.read.Container;
import org.steelworks.data.read.RawFile;
import org.steelworks.data.read.input.ShownName;
import org.steelworks.data.read.unit.Unit;

/**
 * Checks the input size at the start of a job. Problems are only warnings, because the amount of text kept is not yet
 * known.
 */
public final class SizeWarnings {
    private static final long HUGE_UNIT_BYTES = 1_000_000_000;
    /** The usual ratio of text to its compressed size. */
    private static final double COMPRESSION = 3;
    /**
     * The bytes of signatures and scratch files per byte of text. For example, a 3-byte Chinese character produces a
     * 4-byte shingle.
     */
    private static final double VERIFIED_SEARCH = 1.5;

    private static final double OTHER_SEARCH = 0.2;

    private SizeWarnings() {}

    /** Estimates the peak size of the output folder if the filters keep all text. */
    static long peakBytes(PrepareSpec spec, List<Unit> units) {
        double[] texts = new double[spec.sets().size()];
        double largest = 0;
        for (Unit unit : units) {
            boolean compressed =
                    RawFile.isCompressed(unit.file().source()) || unit.file().container() == Container.TABLE;
            double text = (double) unit.bytes() * (compressed ? COMPRESSION : 1);
            texts[unit.file().set()] += text;
            largest = Math.max(largest, text);
        }
        double text = Arrays.stream(texts).sum();
        double search = spec.tracesAll() ? 2 * text : 0;
        for (int set = 0; set < texts.length; set++) {
            for (Deduplicator deduplicator : spec.sets().get(set).recipe().deduplicators()) {
                search += texts[set]
                        * (deduplicator.similarity() instanceof Likeness.Verified ? VERIFIED_SEARCH : OTHER_SEARCH);
            }
        }
        double parts = Math.min(Publication.MAX_WRITERS, texts.length)
                * (largest + (double) spec.unitBytes() * DocumentFile.PART_UNITS);
        return (long) (text + Math.max(search, Math.min(text, parts)));
    }

    /** @param remaining the units that are not done yet */
    public static List<Reason> of(PreparePlan plan, List<Unit> remaining, long freeBytes) {
        List<Reason> warnings = new ArrayList<>();
        double share = (double) remaining.stream().mapToLong(Unit::bytes).sum() / plan.bytes();
        long needed = (long) (share * plan.peakBytes());
        if (needed > freeBytes) {
            warnings.add(ReasonCode.PREPARE_DISK_SMALL.of(plan.spec().out(), gigabytes(needed), gigabytes(freeBytes)));
        }
        List<Unit> huge = remaining.stream()
                .filter(unit -> unit.bytes() > HUGE_UNIT_BYTES)
                .toList();
        huge.stream()
                .max(Comparator.comparingLong(Unit::bytes))
                .ifPresent(unit -> warnings.add(ReasonCode.PREPARE_HUGE_FILE.of(
                        ShownName.of(unit.file().path().toString()), gigabytes(unit.bytes()), huge.size())));
        return warnings;
    }

    private static String gigabytes(long bytes) {
        return String.format(Locale.ROOT, "%,.2f GB", bytes / 1e9);
    }
}
