package org.steelworks.ops.run.replay;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.gpu.kernel.DeviceFacts;
import org.steelworks.ops.run.replay.ReplayPlan.Part;

/**
 * Tracks the verified parts of a step range, and assigns the rest to processes with a matching fingerprint. Parts after
 * the first mismatch are not needed.
 */
public final class VerifyTracker {
    private final TreeMap<Long, Part> waiting = new TreeMap<>();
    private final Map<String, Part> working = new HashMap<>();
    /** The number of steps that each process has computed of its current part. */
    private final Map<String, Long> computed = new HashMap<>();

    private final TreeMap<Long, VerifiedPart> verified = new TreeMap<>();
    /** The numbers of the chapters in which at least one part was replayed. */
    private final Set<Long> begun = new HashSet<>();

    private final long total;

    /**
     * @param parts the parts of the range
     * @param had earlier verdicts; only successful ones that match a part are kept
     */
    public VerifyTracker(List<Part> parts, List<VerifiedPart> had) {
        total = parts.stream().mapToLong(Part::steps).sum();
        for (Part part : parts) {
            Optional<VerifiedPart> before = had.stream()
                    .filter(one -> one.from() == part.from() && one.to() == part.to() && one.base() != null)
                    .filter(one -> one.difference() == null)
                    .findFirst();
            if (before.isPresent()) {
                verified.put(part.from(), before.get());
                begun.add(part.chapter().number());
            } else {
                waiting.put(part.from(), part);
            }
        }
    }

    /**
     * Assigns the first waiting part that matches the fingerprint. Returns empty if the process is busy or no part
     * matches.
     */
    public Optional<Part> deal(String process, Fingerprint here) {
        if (working.containsKey(process)) {
            return Optional.empty();
        }
        Optional<Part> next = wanted(waiting.values()).stream()
                .filter(part -> difference(part, here).isEmpty())
                .findFirst();
        next.ifPresent(part -> {
            waiting.remove(part.from());
            working.put(process, part);
        });
        return next;
    }

    /** Describes the mismatch if the fingerprint fits none of the remaining parts. Otherwise returns empty. */
    public Optional<String> useless(Fingerprint here) {
        boolean helps = working.values().stream()
                .anyMatch(part -> difference(part, here).isEmpty());
        List<Optional<String>> reasons = wanted(waiting.values()).stream()
                .map(part -> difference(part, here))
                .toList();
        return helps || reasons.isEmpty() || reasons.stream().anyMatch(Optional::isEmpty)
                ? Optional.empty()
                : reasons.get(0);
    }

    private static Optional<String> difference(Part part, Fingerprint here) {
        Fingerprint wanted = part.chapter().fingerprint();
        if (wanted == null) {
            return Optional.empty();
        }
        // a process replays each chapter with that chapter's arithmetic and threads
        Map<String, String> items =
                new HashMap<>(here.with(Arithmetic.of(wanted)).items());
        items.computeIfPresent(DeviceFacts.THREADS, wanted.items()::getOrDefault);
        return wanted.difference(new Fingerprint(items));
    }

    private List<Part> wanted(Collection<Part> parts) {
        long end = firstDifference().map(VerifiedPart::from).orElse(Long.MAX_VALUE);
        return parts.stream().filter(part -> part.from() < end).toList();
    }

    /** The part that is assigned to a process. */
    public Optional<Part> owed(String process) {
        return Optional.ofNullable(working.get(process));
    }

    /** Records how many steps of its part a process has computed. */
    public void computed(String process, long steps) {
        if (working.containsKey(process)) {
            computed.put(process, Math.min(steps, working.get(process).steps()));
        }
    }

    /**
     * Records a verdict. Returns false if the part is not assigned to the process, as with a lost process or a
     * duplicate.
     */
    public boolean verified(String process, VerifiedPart verdict) {
        Part part = working.get(process);
        if (part == null || part.from() != verdict.from() || part.to() != verdict.to()) {
            return false;
        }
        working.remove(process);
        computed.remove(process);
        verified.put(part.from(), verdict);
        if (verdict.base() != null) {
            begun.add(part.chapter().number());
        }
        return true;
    }

    /** Requeues the part of a lost process, which another process then restarts. */
    public void lost(String process) {
        Part part = working.remove(process);
        computed.remove(process);
        if (part != null) {
            waiting.put(part.from(), part);
        }
    }

    /**
     * Called when no available machine matches the waiting parts. Skips the chapters that have no replayed part,
     * provided that some other chapter has one. A partly replayed chapter waits for its machine to return.
     */
    public void passOver(String reason) {
        for (Part part : List.copyOf(waiting.values())) {
            if (some() && !begun.contains(part.chapter().number())) {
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
        return wanted(waiting.values()).size();
    }

    /** Whether all parts up to the first mismatch, or up to the end, have a verdict. */
    public boolean decided() {
        return wanted(waiting.values()).isEmpty() && wanted(working.values()).isEmpty();
    }

    /** The part with the first step that differs, as far as is known. */
    public Optional<VerifiedPart> firstDifference() {
        return verified.values().stream()
                .filter(part -> part.difference() != null)
                .findFirst();
    }

    /** Whether any part was replayed. */
    public boolean some() {
        return !begun.isEmpty();
    }

    /** All verdicts, in order. */
    public List<VerifiedPart> verdicts() {
        return List.copyOf(verified.values());
    }

    /** The number of replayed or skipped steps. */
    public long done() {
        return verified.values().stream()
                        .mapToLong(part -> part.to() - part.from() + 1)
                        .sum()
                + computed.values().stream().mapToLong(Long::longValue).sum();
    }

    public long total() {
        return total;
    }
}
