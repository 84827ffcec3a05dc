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
 * Which parts of a range of steps are verified, and which process has which of the others. A process gets a part only where it
 * computes the part's bits. Behind the first difference nothing is of interest.
 */
public final class VerifyTracker {
    private final TreeMap<Long, Part> waiting = new TreeMap<>();
    private final Map<String, Part> working = new HashMap<>();
    /** Steps of the part in work that are computed, by process. */
    private final Map<String, Long> computed = new HashMap<>();

    private final TreeMap<Long, VerifiedPart> verified = new TreeMap<>();
    /** Numbers of the chapters of which something was computed again. */
    private final Set<Long> begun = new HashSet<>();

    private final long total;

    /**
     * @param parts of the range
     * @param had those that were verified before; others are forgotten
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

    /** Gives the first part that waits for such a process; empty where it has one, or none waits. */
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

    /** Why such a process is of no use, a sentence: it computes other bits than all parts that are left; empty where it helps. */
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

    /** What a process has in work. */
    public Optional<Part> owed(String process) {
        return Optional.ofNullable(working.get(process));
    }

    /** The process has computed so many steps of its part. */
    public void computed(String process, long steps) {
        if (working.containsKey(process)) {
            computed.put(process, Math.min(steps, working.get(process).steps()));
        }
    }

    /** Takes a verdict in; false where the process does not owe it: it was lost or is known. */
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

    /** The process is gone: another one begins its part anew. */
    public void lost(String process) {
        Part part = working.remove(process);
        computed.remove(process);
        if (part != null) {
            waiting.put(part.from(), part);
        }
    }

    /**
     * No machine that is there now computes what waits, for this reason: chapters of which nothing was computed yet are passed
     * over, where there are others. Of those, the machine that did will come back.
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

    /** Parts that nobody has and somebody should. */
    public int waiting() {
        return wanted(waiting.values()).size();
    }

    /** Whether the verdict is known: nothing before the first difference, or before the end, is left. */
    public boolean decided() {
        return wanted(waiting.values()).isEmpty() && wanted(working.values()).isEmpty();
    }

    /** The part with the first step that differs, as far as is known. */
    public Optional<VerifiedPart> firstDifference() {
        return verified.values().stream()
                .filter(part -> part.difference() != null)
                .findFirst();
    }

    /** Whether some part was computed again. */
    public boolean some() {
        return !begun.isEmpty();
    }

    /** All verdicts, in order. */
    public List<VerifiedPart> verdicts() {
        return List.copyOf(verified.values());
    }

    /** Steps that are computed again or passed over. */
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
