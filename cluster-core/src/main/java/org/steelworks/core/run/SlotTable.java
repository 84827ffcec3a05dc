package org.steelworks.core.run;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.protocol.SlotProtocol.ToSlot;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * One run's view of the cluster's worker slots: the claim state of each slot and the member running in it. The run
 * claims no more slots than it was granted. A slot whose process has exited, or has been absent for long, does not
 * count, so that a spare can replace it. Confined to the coordinator's thread.
 */
final class SlotTable {
    /** The interval at which an unanswered claim is resent. */
    static final long CLAIM_RESEND_NS = 500_000_000L;
    /** The delay before a slot that another run holds is claimed again. That run may be about to release it. */
    static final long BUSY_BACKOFF_NS = 1_000_000_000L;

    /** The delay before a released or unresponsive slot is claimed again. */
    static final long BACKOFF_NS = 5_000_000_000L;
    /**
     * The delay before a slot that its peers cannot reach is claimed again. It doubles each time, because every attempt
     * pauses the run.
     */
    static final long UNREACHABLE_BACKOFF_NS = 60_000_000_000L;

    private static final int MAX_BACKOFF_DOUBLINGS = 5;
    /** How long a newly claimed slot, or that of an expelled member, may have no member before a spare is claimed. */
    static final long ABSENCE_TIMEOUT_NS = 10_000_000_000L;

    private static final RunCommand.Pool EVERY_SLOT = new RunCommand.Pool(DeviceKind.ANY, Map.of(), Integer.MAX_VALUE);

    private enum ClaimState {
        FREE,
        REQUESTED,
        HELD,
        BACKING_OFF,
        REFUSED
    }

    private final class Slot {
        private final ActorRef<ToSlot> ref;
        /** Null while the run may not use the slot. */
        private RunCommand.Pool pool;

        private ClaimState claim = ClaimState.FREE;
        private long lastClaimSentNs;
        private long stateSinceNs;
        /** Whether the run has given the slot up since it last claimed it. */
        private boolean released;

        private WorkerId worker;
        private Member member;
        private Reason refusal = Reason.NONE;
        private long backoffNs = BACKOFF_NS;
        private int keptOut;

        /** How often another run held the slot since this run last had all its slots. */
        private int busyCount;

        /** How long the slot is not claimed while the run has other workers. */
        private long restNs;

        /** Whether the member's process has ended. A spare's process already runs, so it is ready sooner than a new one. */
        private boolean restarting;

        Slot(ActorRef<ToSlot> ref) {
            this.ref = ref;
            this.pool = poolOf(ref);
        }

        /** @param next the process that now runs in the slot, or null */
        void assign(Member next) {
            slotsByMember.remove(member);
            member = next;
            if (next != null) {
                slotsByMember.put(next, this);
            }
        }

        void transitionTo(ClaimState next, long nowNs) {
            released = next == ClaimState.REFUSED
                    || (next != ClaimState.REQUESTED
                            && next != ClaimState.HELD
                            && (released || claim == ClaimState.HELD));
            claim = next;
            stateSinceNs = nowNs;
            backoffNs = BACKOFF_NS;
            restNs = 0;
            restarting = false;
            refusal = Reason.NONE;
            if (next != ClaimState.HELD) {
                assign(null);
            }
        }

        Address machine() {
            return ref.path().address();
        }

        boolean hasGpu() {
            return pool != null && pool.kind().hasGpu();
        }

        boolean countsTowardsLimit(long nowNs) {
            boolean expectsMember = !restarting && nowNs - stateSinceNs < ABSENCE_TIMEOUT_NS;
            return claim == ClaimState.REQUESTED || (claim == ClaimState.HELD && (member != null || expectsMember));
        }
    }

    private final Map<ActorRef<ToSlot>, Slot> slots = new HashMap<>();
    private final Map<Member, Slot> slotsByMember = new HashMap<>();
    private final Map<Member, Endpoint> endpoints = new HashMap<>();
    /** All slots, ordered by their actor paths. */
    private List<Slot> sortedSlots = List.of();

    private double peakFlops = Double.NaN;
    /** Null for a run without a scheduler, which may use every slot. */
    private List<RunCommand.Pool> pools;

    private int beyondLimits;

    /**
     * Confines the run to the slots of these pools.
     *
     * @param beyond how many slots it may hold beyond each pool's limit
     */
    void confine(List<RunCommand.Pool> next, int beyond) {
        beyondLimits = beyond;
        if (!next.equals(pools)) {
            pools = next;
            slots.values().forEach(slot -> slot.pool = poolOf(slot.ref));
        }
    }

    private RunCommand.Pool poolOf(ActorRef<ToSlot> ref) {
        return pools == null
                ? EVERY_SLOT
                : pools.stream()
                        .filter(pool -> pool.slots().containsKey(ref))
                        .findFirst()
                        .orElse(null);
    }

    /** Returns a filter that accepts slots until their pool has reached its limit. */
    private Predicate<Slot> withinKindLimits(List<Slot> kept) {
        Map<RunCommand.Pool, Integer> counts = new IdentityHashMap<>();
        kept.forEach(slot -> counts.merge(slot.pool, 1, Integer::sum));
        return slot ->
                slot.pool != null && counts.merge(slot.pool, 1, Integer::sum) - beyondLimits <= slot.pool.limit();
    }

    private static Map<Address, Long> countByMachine(Stream<Slot> slots) {
        return slots.collect(Collectors.groupingBy(Slot::machine, Collectors.counting()));
    }

    /** Updates the set of existing slots, and returns the members whose slots are gone. */
    List<Member> updateSlots(Set<ActorRef<ToSlot>> present) {
        List<Member> lost = new ArrayList<>();
        slots.values().removeIf(slot -> {
            boolean gone = !present.contains(slot.ref);
            if (gone && slot.member != null) {
                lost.add(slot.member);
                slot.assign(null);
            }
            return gone;
        });
        present.forEach(ref -> slots.computeIfAbsent(ref, Slot::new));
        sortedSlots = slots.values().stream()
                .map(slot -> Map.entry(slot.ref.path().toString(), slot))
                .sorted(Map.Entry.comparingByKey())
                .map(Map.Entry::getValue)
                .toList();
        lost.sort(null);
        return lost;
    }

    /** Returns the slots to claim now so that the run has {@code limit} of them. */
    List<ActorRef<ToSlot>> toClaim(int limit, long nowNs) {
        List<ActorRef<ToSlot>> claims = new ArrayList<>();
        for (Slot slot : sortedSlots) {
            if (slot.claim == ClaimState.REQUESTED && nowNs - slot.stateSinceNs >= BACKOFF_NS) {
                slot.transitionTo(ClaimState.BACKING_OFF, nowNs);
            } else if (slot.claim == ClaimState.REQUESTED && nowNs - slot.lastClaimSentNs >= CLAIM_RESEND_NS) {
                slot.lastClaimSentNs = nowNs;
                claims.add(slot.ref);
            } else if (slot.claim == ClaimState.BACKING_OFF
                    && nowNs - slot.stateSinceNs >= slot.backoffNs
                    && (nowNs - slot.stateSinceNs >= slot.restNs || memberCount() == 0)) {
                slot.transitionTo(ClaimState.FREE, nowNs);
            }
        }
        List<Slot> own = slots.values().stream()
                .filter(slot -> slot.countsTowardsLimit(nowNs))
                .toList();
        if (own.size() < limit) {
            for (Slot slot : bestFreeSlots(own, limit - own.size())) {
                slot.transitionTo(ClaimState.REQUESTED, nowNs);
                slot.lastClaimSentNs = nowNs;
                claims.add(slot.ref);
            }
        } else if (memberCount() >= limit) {
            slots.values().forEach(slot -> slot.busyCount = 0);
        }
        return claims;
    }

    /** Prefers whole machines: first those that the run already uses, then those that no other run is known to use. */
    private List<Slot> bestFreeSlots(List<Slot> own, int count) {
        List<Slot> free = sortedSlots.stream()
                .filter(slot -> slot.claim == ClaimState.FREE)
                .toList();
        if (free.isEmpty()) {
            return free;
        }
        Map<Address, Long> used = countByMachine(own.stream());
        Map<Address, Long> busy = countByMachine(slots.values().stream().filter(slot -> slot.busyCount > 0));
        return free.stream()
                .sorted(Comparator.<Slot>comparingInt(slot -> slot.busyCount)
                        .thenComparing(Slot::hasGpu)
                        .thenComparingLong(slot -> -used.getOrDefault(slot.machine(), 0L))
                        .thenComparingLong(slot -> busy.getOrDefault(slot.machine(), 0L)))
                .filter(withinKindLimits(own))
                .limit(count)
                .toList();
    }

    /**
     * Returns the held slots in excess of {@code limit}, choosing slots without a member first, then the machines on
     * which the run has the fewest, and then the highest worker IDs.
     *
     * @param holders workers whose state the run may need, which are never surplus
     */
    List<ActorRef<ToSlot>> surplus(int limit, Set<WorkerId> holders, long nowNs) {
        List<Slot> held = new ArrayList<>(sortedSlots.stream()
                .filter(slot -> slot.claim == ClaimState.HELD)
                .toList());
        long activeCount =
                held.stream().filter(slot -> slot.countsTowardsLimit(nowNs)).count();
        if (activeCount == held.size() && activeCount <= limit && held.stream().allMatch(withinKindLimits(List.of()))) {
            return List.of();
        }
        List<ActorRef<ToSlot>> surplus = new ArrayList<>();
        List<Slot> needed = held.stream()
                .filter(slot -> holders.contains(slot.worker) && slot.countsTowardsLimit(nowNs))
                .toList();
        Map<Address, Long> used = countByMachine(held.stream());
        held.removeIf(slot -> holders.contains(slot.worker));
        if (activeCount >= limit) {
            held.stream().filter(slot -> !slot.countsTowardsLimit(nowNs)).forEach(slot -> surplus.add(slot.ref));
        }
        held.removeIf(slot -> !slot.countsTowardsLimit(nowNs));
        held.sort(Comparator.<Slot>comparingInt(slot -> slot.member == null ? 1 : 0)
                .thenComparing(Slot::hasGpu)
                .thenComparingLong(slot -> -used.get(slot.machine()))
                .thenComparing(slot -> slot.worker));
        Predicate<Slot> fits = withinKindLimits(needed);
        int room = limit - needed.size();
        for (Slot slot : held) {
            if (room > 0 && fits.test(slot)) {
                room--;
            } else {
                surplus.add(slot.ref);
            }
        }
        return surplus;
    }

    /** Records that a slot accepted the claim. Returns false if the slot is no longer listed. */
    boolean markClaimed(ActorRef<ToSlot> ref, WorkerId worker, long nowNs) {
        Slot slot = slots.get(ref);
        if (slot == null) {
            return false;
        }
        slot.worker = worker;
        if (slot.claim != ClaimState.HELD) {
            slot.transitionTo(ClaimState.HELD, nowNs);
        }
        return true;
    }

    /** Backs off from a slot that another run holds. */
    void markBusy(ActorRef<ToSlot> ref, long nowNs) {
        Slot slot = slots.get(ref);
        if (slot != null) {
            slot.transitionTo(ClaimState.BACKING_OFF, nowNs);
            slot.backoffNs = BUSY_BACKOFF_NS;
            slot.busyCount++;
        }
    }

    /** Backs off from a released slot, for at least {@code ns} unless the run loses all its workers. */
    void rest(ActorRef<ToSlot> ref, long ns, long nowNs) {
        if (slots.containsKey(ref)) {
            slots.get(ref).transitionTo(ClaimState.BACKING_OFF, nowNs);
            slots.get(ref).restNs = ns;
        }
    }

    /** Excludes a slot temporarily, with exponential backoff. */
    void keptOut(ActorRef<ToSlot> ref, Reason reason, long nowNs) {
        Slot slot = slots.get(ref);
        if (slot != null) {
            slot.transitionTo(ClaimState.BACKING_OFF, nowNs);
            slot.backoffNs = UNREACHABLE_BACKOFF_NS << Math.min(slot.keptOut++, MAX_BACKOFF_DOUBLINGS);
            slot.refusal = ReasonCode.NAMED.of(slot.worker, reason);
        }
    }

    /** Excludes a slot whose worker is incompatible with this run. */
    void markRefused(ActorRef<ToSlot> ref, Reason reason, long nowNs) {
        Slot slot = slots.get(ref);
        if (slot != null) {
            slot.transitionTo(ClaimState.REFUSED, nowNs);
            slot.refusal = ReasonCode.NAMED.of(slot.worker, reason);
        }
    }

    /** Makes refused slots claimable again, because the run now accepts different workers. */
    void clearRefusalsExcept(Predicate<WorkerId> kept) {
        slots.forEach((ref, slot) -> {
            if (slot.claim == ClaimState.REFUSED && !kept.test(slot.worker)) {
                slot.transitionTo(ClaimState.FREE, slot.stateSinceNs);
            }
        });
    }

    /** Whether a slot that no other run is known to use has been claimed, and its worker has yet to register. */
    boolean expectsMember() {
        return slots.values().stream()
                .anyMatch(slot -> (slot.claim == ClaimState.REQUESTED && slot.busyCount == 0)
                        || (slot.claim == ClaimState.HELD && slot.member == null));
    }

    /** Returns the number of slots that have a member. */
    int memberCount() {
        return slotsByMember.size();
    }

    /** Whether the run holds this slot, and its worker is among the given ones. */
    boolean hasWorkerOf(ActorRef<ToSlot> ref, Set<WorkerId> workers) {
        return held(ref) && workers.contains(slots.get(ref).worker);
    }

    boolean isReleased(ActorRef<ToSlot> ref) {
        Slot slot = slots.get(ref);
        return slot != null && slot.released;
    }

    boolean held(ActorRef<ToSlot> ref) {
        Slot slot = slots.get(ref);
        return slot != null && slot.claim == ClaimState.HELD;
    }

    /** Records the worker process that has registered in a held slot. */
    void setMember(ActorRef<ToSlot> ref, Member member, Endpoint endpoint, double devicePeakFlops) {
        Slot slot = slots.get(ref);
        if (slot.member != null && !slot.member.equals(member)) {
            endpoints.remove(slot.member);
        }
        Slot previousSlot = slotsByMember.get(member);
        if (previousSlot != null) {
            // The member's node restarted its actor system, and the old slot actor may still be listed.
            previousSlot.assign(null);
        }
        slot.assign(member);
        endpoints.put(member, endpoint);
        if (Double.isNaN(peakFlops) || devicePeakFlops > peakFlops) {
            peakFlops = devicePeakFlops;
        }
    }

    /**
     * Returns the peak FLOP/s of one device, or NaN if no member has reported it. This is the maximum over all members,
     * because they have equal fingerprints and a busy machine underestimates it.
     */
    double peakFlops() {
        return peakFlops;
    }

    /** Records that a member's process has ended. A spare may replace it at once. */
    void exited(Member member, long nowNs) {
        vacate(member, true, nowNs);
    }

    /** Records that a member was expelled. It may only be cut off, so its slot waits for it. */
    void expelled(Member member, long nowNs) {
        vacate(member, false, nowNs);
    }

    private void vacate(Member member, boolean restarting, long nowNs) {
        Slot slot = slotsByMember.get(member);
        if (slot != null) {
            slot.assign(null);
            slot.stateSinceNs = nowNs;
            slot.restarting = restarting;
        }
    }

    /** Returns a member's slot, or null. */
    ActorRef<ToSlot> slotOf(Member member) {
        Slot slot = slotsByMember.get(member);
        return slot == null ? null : slot.ref;
    }

    /** Returns a slot's member, or null. */
    Member memberOf(ActorRef<ToSlot> ref) {
        Slot slot = slots.get(ref);
        return slot == null ? null : slot.member;
    }

    Endpoint endpoint(Member member) {
        Endpoint endpoint = endpoints.get(member);
        if (endpoint == null) {
            throw new IllegalStateException(member + " has not reported its data endpoint");
        }
        return endpoint;
    }

    /** Forgets the endpoints of processes that have left their slots, unless they are in {@code stillNeeded}. */
    void forgetEndpoints(Set<Member> stillNeeded) {
        endpoints.keySet().removeIf(member -> !slotsByMember.containsKey(member) && !stillNeeded.contains(member));
    }

    /** Returns the slots that are held or have a pending claim. */
    List<ActorRef<ToSlot>> claims() {
        return sortedSlots.stream()
                .filter(slot -> slot.claim == ClaimState.HELD || slot.claim == ClaimState.REQUESTED)
                .map(slot -> slot.ref)
                .toList();
    }

    /** The number of slots that the run has not refused. Unlimited while it has refused none. */
    int usableCount() {
        long refused =
                usableKinds().filter(slot -> slot.claim == ClaimState.REFUSED).count();
        return refused == 0
                ? Integer.MAX_VALUE
                : (int) Math.max(
                        1,
                        usableKinds()
                                .filter(slot -> slot.claim != ClaimState.REFUSED)
                                .count());
    }

    private Stream<Slot> usableKinds() {
        return slots.values().stream().filter(slot -> slot.pool != null);
    }

    int heldCount() {
        return (int) slots.values().stream()
                .filter(slot -> slot.claim == ClaimState.HELD)
                .count();
    }

    /** Returns the reasons if every slot is refused, otherwise an empty reason. */
    Reason refusalsIfAllRefused() {
        boolean all =
                usableKinds().findAny().isPresent() && usableKinds().allMatch(slot -> slot.claim == ClaimState.REFUSED);
        return all ? refusals() : Reason.NONE;
    }

    private Reason refusals() {
        return Reason.combine(sortedSlots.stream().map(slot -> slot.refusal).toList());
    }

    /** Describes what a run without enough workers is waiting for. */
    Reason waitReason(int needed) {
        if (slots.isEmpty()) {
            return ReasonCode.NO_SLOTS.of();
        }
        Reason refusals = refusals();
        return ReasonCode.WAITS_FOR_WORKERS
                .of(memberCount(), usableKinds().count(), needed)
                .and(refusals.isEmpty() ? refusals : ReasonCode.REFUSED.of(refusals));
    }
}
