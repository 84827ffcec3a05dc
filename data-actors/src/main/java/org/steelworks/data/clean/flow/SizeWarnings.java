package org.steelworks.data.clean.flow;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.data.clean.Deduplicator;
import org.steelworks.data.clean.MatchCriterion;
import org.steelworks.data.read.Container;
import org.steelworks.data.read.RawFile;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.data.read.unit.Unit;

/**
 * Checks the input size at the start of a job. Problems are only warnings, because the amount of text kept is not yet
 * known.
 */
public final class SizeWarnings {
    private static final long HUGE_UNIT_BYTES = 1_000_000_000;
    /** The usual ratio of text to its compressed size. */
    private static final double COMPRESSION_RATIO = 3;
    /**
     * The bytes of signatures and scratch files per byte of text. For example, a 3-byte Chinese character produces a
     * 4-byte shingle.
     */
    private static final double VERIFIED_DEDUP_OVERHEAD = 1.5;

    private static final double OTHER_DEDUP_OVERHEAD = 0.2;

    private SizeWarnings() {}

    /** Estimates the peak size of the output folder if the filters keep all text. */
    static long peakBytes(PrepareSpec spec, List<Unit> units) {
        double[] textBytesBySet = new double[spec.sets().size()];
        double maxUnitBytes = 0;
        for (Unit unit : units) {
            boolean compressed =
                    RawFile.isCompressed(unit.file().source()) || unit.file().container() == Container.TABLE;
            double textBytes = (double) unit.bytes() * (compressed ? COMPRESSION_RATIO : 1);
            textBytesBySet[unit.file().set()] += textBytes;
            maxUnitBytes = Math.max(maxUnitBytes, textBytes);
        }
        double textBytes = Arrays.stream(textBytesBySet).sum();
        double scratchBytes = spec.tracesAll() ? 2 * textBytes : 0;
        for (int set = 0; set < textBytesBySet.length; set++) {
            for (Deduplicator deduplicator : spec.sets().get(set).recipe().deduplicators()) {
                scratchBytes += textBytesBySet[set]
                        * (deduplicator.similarity() instanceof MatchCriterion.Verified
                                ? VERIFIED_DEDUP_OVERHEAD
                                : OTHER_DEDUP_OVERHEAD);
            }
        }
        double inFlightCopyBytes = Math.min(ResultPublisher.MAX_WRITERS, textBytesBySet.length)
                * (maxUnitBytes + (double) spec.unitBytes() * DocumentFile.PART_UNITS);
        return (long) (textBytes + Math.max(scratchBytes, Math.min(textBytes, inFlightCopyBytes)));
    }

    /** @param remaining the units that are not done yet */
    public static List<Reason> of(PreparePlan plan, List<Unit> remaining, long freeBytes) {
        List<Reason> warnings = new ArrayList<>();
        double remainingFraction =
                (double) remaining.stream().mapToLong(Unit::bytes).sum() / plan.bytes();
        long neededBytes = (long) (remainingFraction * plan.peakBytes());
        if (neededBytes > freeBytes) {
            warnings.add(
                    ReasonCode.PREPARE_DISK_SMALL.of(plan.spec().out(), gigabytes(neededBytes), gigabytes(freeBytes)));
        }
        List<Unit> huge = remaining.stream()
                .filter(unit -> unit.bytes() > HUGE_UNIT_BYTES)
                .toList();
        huge.stream()
                .max(Comparator.comparingLong(Unit::bytes))
                .ifPresent(unit -> warnings.add(ReasonCode.PREPARE_HUGE_FILE.of(
                        DisplayName.of(unit.file().path().toString()), gigabytes(unit.bytes()), huge.size())));
        return warnings;
    }

    private static String gigabytes(long bytes) {
        return String.format(Locale.ROOT, "%,.2f GB", bytes / 1e9);
    }
}
