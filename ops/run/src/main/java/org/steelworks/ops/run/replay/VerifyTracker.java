package org.steelworks.ops.run.replay;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.gpu.kernel.DeviceFingerprint;
import org.steelworks.ops.run.replay.ReplayPlan.Part;

/**
 * Tracks the verified parts of a step range, and assigns the rest to processes with a matching fingerprint. Parts after
 * the first mismatch are not needed.
 */
public final class VerifyTracker {
    private final TreeMap<Long, Part> waiting = new TreeMap<>();
    private final Map<String, Part> assigned = new HashMap<>();
    /** The number of steps that each process has computed of its current part. */
    private final Map<String, Long> computed = new HashMap<>();

    private final TreeMap<Long, VerifiedPart> verified = new TreeMap<>();
    /** The numbers of the chapters in which at least one part was replayed. */
    private final Set<Long> replayedChapters = new HashSet<>();

    private final long totalSteps;

    /**
     * @param parts the parts of the range
     * @param earlierVerdicts earlier verdicts; only successful ones that match a part are kept
     */
    public VerifyTracker(List<Part> parts, List<VerifiedPart> earlierVerdicts) {
        totalSteps = parts.stream().mapToLong(Part::steps).sum();
        for (Part part : parts) {
            Optional<VerifiedPart> earlierVerdict = earlierVerdicts.stream()
                    .filter(verdict ->
                            verdict.from() == part.from() && verdict.to() == part.to() && verdict.base() != null)
                    .filter(verdict -> verdict.difference() == null)
                    .findFirst();
            if (earlierVerdict.isPresent()) {
                verified.put(part.from(), earlierVerdict.get());
                replayedChapters.add(part.chapter().number());
            } else {
                waiting.put(part.from(), part);
            }
        }
    }

    /**
     * Assigns the first waiting part that matches the fingerprint. Returns empty if the process is busy or no part
     * matches.
     */
    public Optional<Part> assign(String process, Fingerprint fingerprint) {
        if (assigned.containsKey(process)) {
            return Optional.empty();
        }
        Optional<Part> next = beforeFirstMismatch(waiting.values()).stream()
                .filter(part -> fingerprintMismatch(part, fingerprint).isEmpty())
                .findFirst();
        next.ifPresent(part -> {
            waiting.remove(part.from());
            assigned.put(process, part);
        });
        return next;
    }

    /** Whether a part without a verdict was computed on the kind of device that a slot has. */
    public boolean hasWorkFor(DeviceKind slot) {
        return Stream.concat(beforeFirstMismatch(waiting.values()).stream(), assigned.values().stream())
                .map(part -> part.chapter().fingerprint())
                .anyMatch(fingerprint -> fingerprint == null
                        || DeviceKind.of(fingerprint.items()).includes(slot));
    }

    /** Describes the mismatch if the fingerprint fits none of the remaining parts. Otherwise returns empty. */
    public Optional<String> incompatibility(Fingerprint fingerprint) {
        boolean matchesAssigned = assigned.values().stream()
                .anyMatch(part -> fingerprintMismatch(part, fingerprint).isEmpty());
        List<Optional<String>> reasons = beforeFirstMismatch(waiting.values()).stream()
                .map(part -> fingerprintMismatch(part, fingerprint))
                .toList();
        return matchesAssigned || reasons.isEmpty() || reasons.stream().anyMatch(Optional::isEmpty)
                ? Optional.empty()
                : reasons.get(0);
    }

    private static Optional<String> fingerprintMismatch(Part part, Fingerprint fingerprint) {
        Fingerprint expected = part.chapter().fingerprint();
        if (expected == null) {
            return Optional.empty();
        }
        // a process replays each chapter with that chapter's arithmetic and threads
        Map<String, String> items =
                new HashMap<>(fingerprint.with(Arithmetic.of(expected)).items());
        items.computeIfPresent(DeviceFingerprint.THREADS, expected.items()::getOrDefault);
        return expected.describeFirstDifference(new Fingerprint(items));
    }

    private List<Part> beforeFirstMismatch(Collection<Part> parts) {
        long end = firstDifference().map(VerifiedPart::from).orElse(Long.MAX_VALUE);
        return parts.stream().filter(part -> part.from() < end).toList();
    }

    /** The part that is assigned to a process. */
    public Optional<Part> assignedPart(String process) {
        return Optional.ofNullable(assigned.get(process));
    }

    /** Records how many steps of its part a process has computed. */
    public void computed(String process, long steps) {
        if (assigned.containsKey(process)) {
            computed.put(process, Math.min(steps, assigned.get(process).steps()));
        }
    }

    /**
     * Records a verdict. Returns false if the part is not assigned to the process, as with a lost process or a
     * duplicate.
     */
    public boolean verified(String process, VerifiedPart verdict) {
        Part part = assigned.get(process);
        if (part == null || part.from() != verdict.from() || part.to() != verdict.to()) {
            return false;
        }
        assigned.remove(process);
        computed.remove(process);
        verified.put(part.from(), verdict);
        if (verdict.base() != null) {
            replayedChapters.add(part.chapter().number());
        }
        return true;
    }

    /** Requeues the part of a lost process, which another process then restarts. */
    public void onProcessLost(String process) {
        Part part = assigned.remove(process);
        computed.remove(process);
        if (part != null) {
            waiting.put(part.from(), part);
        }
    }

    /**
     * Called when no available machine matches the waiting parts. Skips the chapters that have no replayed part,
     * provided that some other chapter has one. A partly replayed chapter waits for its machine to return.
     */
    public void skipUnmatchedChapters(String reason) {
        for (Part part : List.copyOf(waiting.values())) {
            if (anyReplayed() && !replayedChapters.contains(part.chapter().number())) {
                waiting.remove(part.from());
                verified.put(
                        part.from(),
                        new VerifiedPart(
                                part.from(),
                                part.to(),
                                null,
                                null,
                                List.of("steps " + part.from() + " to " + part.to() + " are of chapter "
                                        + part.chapter().number() + " and were skipped: " + reason),
                                null));
            }
        }
    }

    /** The number of unassigned parts that are still needed. */
    public int waiting() {
        return beforeFirstMismatch(waiting.values()).size();
    }

    /** Whether all parts up to the first mismatch, or up to the end, have a verdict. */
    public boolean isComplete() {
        return beforeFirstMismatch(waiting.values()).isEmpty()
                && beforeFirstMismatch(assigned.values()).isEmpty();
    }

    /** Returns the earliest part with a mismatch found so far. */
    public Optional<VerifiedPart> firstDifference() {
        return verified.values().stream()
                .filter(part -> part.difference() != null)
                .findFirst();
    }

    /** Whether any part was replayed. */
    public boolean anyReplayed() {
        return !replayedChapters.isEmpty();
    }

    /** All verdicts, in order. */
    public List<VerifiedPart> verdicts() {
        return List.copyOf(verified.values());
    }

    /** The number of replayed or skipped steps. */
    public long completedSteps() {
        return verified.values().stream()
                        .mapToLong(part -> part.to() - part.from() + 1)
                        .sum()
                + computed.values().stream().mapToLong(Long::longValue).sum();
    }

    public long totalSteps() {
        return totalSteps;
    }
}
