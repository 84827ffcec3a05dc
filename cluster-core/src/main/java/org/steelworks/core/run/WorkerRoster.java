package org.steelworks.core.run;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.protocol.SlotProtocol.ToSlot;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.spec.TrainSpec;

/**
 * Claims worker slots for a run, admits or refuses their workers, and reports joins and departures to the
 * {@link CoordinatorMachine}. Confined to the coordinator's thread.
 */
final class WorkerRoster {
    private static final Logger LOG = LoggerFactory.getLogger(WorkerRoster.class);

    /** If every slot stays refused for this long, the run fails instead of waiting for compatible workers. */
    private static final long ALL_REFUSED_TIMEOUT_NS = 5_000_000_000L;

    private final RunAssignment assignment;
    private final SlotTable slots;
    private final RunDevices devices;
    private final CoordinatorMachine machine;
    private final Chapters chapters;
    private final RunLife life;
    private final RunEnvironment environment;
    private final Consumer<RunNotice> events;

    private final RunId run;
    private final PendingJoins joins = new PendingJoins();
    /** Whether each slot's worker failed the test of the fused kernels. Filled only until the run has a fingerprint. */
    private final Map<ActorRef<ToSlot>, Boolean> fellBack = new HashMap<>();

    private boolean borrowsVoter;
    private int maxWorkers;
    /** Null for a run without a scheduler. */
    private RunCommand.Slots granted;

    private long allRefusedSinceNs = -1;

    WorkerRoster(
            RunAssignment assignment,
            SlotTable slots,
            RunDevices devices,
            CoordinatorMachine machine,
            Chapters chapters,
            RunLife life,
            RunEnvironment environment,
            Consumer<RunNotice> events) {
        this.assignment = assignment;
        this.slots = slots;
        this.devices = devices;
        this.machine = machine;
        this.chapters = chapters;
        this.life = life;
        this.environment = environment;
        this.events = events;

        this.run = assignment.setup().run();
        this.maxWorkers = clampWorkerCount(assignment.workers());
    }

    void onSlots(Set<ActorRef<ToSlot>> present) {
        for (Member member : slots.updateSlots(present)) {
            machine.onMissing(member, ReasonCode.SLOT_GONE.of(), nowNs());
        }
        chapters.mismatchedWorkers().updateSlots(present);
        claim();
    }

    void onScale(RunCommand.Scale scale) {
        int next = clampWorkerCount(scale.workers());

        if (next > maxWorkers && next >= slots.memberCount()) {
            machine.departures().onShrinkCancelled(nowNs());
        }
        if (next != maxWorkers) {
            LOG.info("run {} continues with up to {} workers instead of {}", run, next, maxWorkers);
            maxWorkers = next;
            claim();
        }
    }

    void onGranted(RunCommand.Slots next) {
        granted = next;
        claim();
    }

    /** See {@link RunCommand.Slots#replaceableKind}. */
    Optional<DeviceKind> replaceableKind() {
        return granted == null ? Optional.empty() : granted.replaceableKind();
    }

    /** The scheduler may have chosen the pools before it learned the run's own kind. */
    private List<RunCommand.Pool> usablePools() {
        DeviceKind own = chapters.kind();
        return granted.pools().stream()
                .filter(pool -> granted.moves() || own.includes(pool.kind()))
                .toList();
    }

    private int clampWorkerCount(int workers) {
        return Math.max(1, Math.min(workers, assignment.plan().leaves()));
    }

    private boolean wantsVoter() {
        return maxWorkers == 2 && machine.verdicts().wantsVoter();
    }

    /** Claims a voter before the disputants' next generation forms. Takes constant time if nothing has changed. */
    void afterInput() {
        if (wantsVoter() != borrowsVoter) {
            claim();
        }
    }

    void claim() {
        if (!life.admitsWorkers()) {
            return;
        }
        long now = nowNs();
        Set<WorkerId> holders = machine.possibleHolders();

        Optional<Member> straggler = machine.balance().replaceable().filter(machine::isRegistered);
        borrowsVoter = wantsVoter();
        int slotLimit = straggler.isPresent() || borrowsVoter ? maxWorkers + 1 : maxWorkers;
        machine.onGranted(maxWorkers);
        machine.limitMembers(straggler.isPresent() ? maxWorkers : Integer.MAX_VALUE);
        if (straggler.isPresent() && slots.memberCount() > maxWorkers && joins.isEmpty()) {
            machine.departures().onLeaving(straggler.get(), ReasonCode.STRAGGLER_REPLACED.of(), now);
            return;
        }
        // A slot reports its worker ID only when claimed, so any slot may belong to a missing holder.
        boolean searchingForHolders = !holders.isEmpty() && machine.phase() == CoordinatorMachine.Phase.WAITING;
        if (granted != null) {
            slots.confine(usablePools(), searchingForHolders ? Integer.MAX_VALUE : slotLimit - maxWorkers);
        }
        for (ActorRef<ToSlot> slot : slots.toClaim(searchingForHolders ? Integer.MAX_VALUE : slotLimit, now)) {
            slot.tell(new SlotProtocol.Claim(chapters.setup(), environment.inbox()));
        }
        machine.verdicts().expectVoter(borrowsVoter && slots.expectsMember());
        for (ActorRef<ToSlot> slot : slots.surplus(slotLimit, holders, now)) {
            Member member = slots.memberOf(slot);
            if (member != null && machine.isRegistered(member)) {
                // Drain the member first, because it may hold the last copy of a bucket.
                machine.departures().onLeaving(member, ReasonCode.SCALED_DOWN.of(), now);
            } else {
                release(slot, "the run continues with fewer workers");
                if (member != null) {
                    machine.onExited(member, ReasonCode.SCALED_DOWN.of(), now);
                }
            }
        }
    }

    void release(ActorRef<ToSlot> slot, String reason) {
        Member member = slots.memberOf(slot);
        slots.rest(slot, member == null ? 0 : machine.balance().startRest(member.worker(), nowNs()), nowNs());
        slot.tell(new SlotProtocol.Release(run, reason));
    }

    /** A slot that the run does not hold still serves it, so its release or its answer to the claim was lost. */
    void onOfferWithoutClaim(ActorRef<ToSlot> slot, Member member) {
        if (slots.isReleased(slot)) {
            slot.tell(new SlotProtocol.Release(run, "the run has released this worker"));
        } else if (slots.markClaimed(slot, member.worker(), nowNs())) {
            devices.onAnswerLost(member.worker());
        }
    }

    /** Handles a slot's message about itself or its process. */
    void onSlotMessage(SlotProtocol.FromSlot message) {
        if (message instanceof SlotProtocol.Claimed claimed) {
            devices.onClaimed(claimed.worker(), claimed.gpu(), claimed.sharedGpu());
            if (!slots.markClaimed(claimed.slot(), claimed.worker(), nowNs())) {
                LOG.debug("slot {} answered but is not listed", claimed.worker());
            }
        } else if (message instanceof SlotProtocol.Busy busy) {
            onBusy(busy);
        } else if (message instanceof SlotProtocol.Leaving leaving) {
            Member member = slots.memberOf(leaving.slot());
            if (member != null && machine.isRegistered(member)) {
                machine.departures().onLeaving(member, ReasonCode.SLOT_GONE.of(), nowNs());
            } else if (!slots.held(leaving.slot())) {
                leaving.slot()
                        .tell(new SlotProtocol.Release(
                                run, ReasonCode.SLOT_GONE.of().english()));
            } else if (!slots.hasWorkerOf(leaving.slot(), machine.possibleHolders())) {
                release(leaving.slot(), ReasonCode.SLOT_GONE.of().english());
            }
        } else if (message instanceof SlotProtocol.Exited exited) {
            slots.exited(exited.member(), nowNs());
            if (exited.crashed()) {
                machine.onCrashed(exited.member(), exited.reason(), nowNs());
            } else {
                machine.onExited(exited.member(), exited.reason(), nowNs());
            }
        }
    }

    private void onBusy(SlotProtocol.Busy busy) {
        Member member = slots.memberOf(busy.slot());
        slots.markBusy(busy.slot(), nowNs());
        machine.onTaken(busy.worker());
        if (member != null) {
            machine.onExited(member, ReasonCode.SLOT_TAKEN.of(busy.run()), nowNs());
        }
    }

    /** Applies {@link KernelSetRule} to an offer, and returns whether the coordinator continues with it. */
    boolean acceptsKernels(ActorRef<ToSlot> slot, WorkerProtocol.Offered offered) {
        TrainSpec.Kernels kernels = chapters.setup().kernels();
        KernelSetRule.Decision decision =
                KernelSetRule.later(kernels, offered.fingerprint().kernelSet());
        if (kernels == TrainSpec.Kernels.AUTO && chapters.current().fingerprint() == null) {
            fellBack.put(slot, !offered.fallback().isEmpty());
            List<Boolean> results = slots.claims().stream().map(fellBack::get).toList();
            decision = KernelSetRule.first(
                    fellBack.get(slot),
                    new KernelSetRule.Tally(
                            Collections.frequency(results, false),
                            Collections.frequency(results, true),
                            Collections.frequency(results, null),
                            assignment.plan().minWorkers()));
        }
        if (decision == KernelSetRule.Decision.REOPEN) {
            release(slot, "the run has other kernels");
        }
        return decision == KernelSetRule.Decision.PROCEED;
    }

    void onOffered(ActorRef<ToSlot> slot, WorkerProtocol.Offered offered, boolean hasRecordedSteps) {
        if (life.is(RunLife.State.ROLLING_BACK)) {
            return;
        }
        if (!devices.knowsDeviceOf(offered.member().worker())) {
            // The slot answers with its GPU, and the worker repeats its offer.
            slot.tell(new SlotProtocol.Claim(chapters.setup(), environment.inbox()));
            return;
        }
        Optional<Reason> exclusion = machine.isRegistered(offered.member())
                ? Optional.empty()
                : devices.exclusionOf(offered.member().worker());
        if (exclusion.isPresent()) {
            refuse(slot, offered.member(), exclusion.get());
            return;
        }
        if (devices.isRefusedForAnotherGpu(offered.member().worker())) {
            machine.verdicts().admit(offered.member().worker());
        }
        if (chapters.beginsCorrectedChapter(offered.fingerprint())) {
            // Nothing is wrong with the worker, so no event reports it. The new chapter claims its slot again.
            machine.onExited(offered.member(), ReasonCode.CHAPTER_BEGINS.of(), nowNs());
            excludeUntilCleared(slot, ReasonCode.CHAPTER_BEGINS.of());
            return;
        }
        boolean first = chapters.current().fingerprint() == null;
        Optional<Reason> difference = chapters.checkFingerprint(offered.fingerprint(), hasRecordedSteps);
        boolean upcasts = offered.fingerprint().items().containsKey(Fingerprint.FAILED_MATMULS);
        if (difference.isPresent()) {
            chapters.mismatchedWorkers().refused(slot, offered.fingerprint());
            ChapterRule.Decision decision = chapters.mismatchedWorkers().decide(slots.memberCount(), nowNs());
            ReasonCode failure = upcasts ? ReasonCode.BF16_MATMULS_FAILED : ReasonCode.FUSED_KERNELS_FAILED;
            Reason cause = offered.fallback().isEmpty()
                    ? difference.get()
                    : failure.of(offered.fallback()).and(difference.get());
            refuse(slot, offered.member(), cause.and(decision.reason()));
            return;
        }
        if (first && !offered.fallback().isEmpty()) {
            events.accept(RunNotice.of(
                    RunNotice.Type.KERNELS,
                    machine.generationNumber(),
                    offered.member().worker().toString(),
                    0,
                    (upcasts ? ReasonCode.UPCAST_MATMULS : ReasonCode.STOCK_KERNELS).of(offered.fallback())));
        }
        Member currentMember = slots.memberOf(slot);
        if (currentMember != null
                && currentMember.incarnation() > offered.member().incarnation()) {
            return;
        }
        slots.setMember(slot, offered.member(), offered.endpoint(), offered.peakFlops());
        machine.balance().onOffered(offered.member().worker(), offered.memory());
        if (awaitsItsLink(offered.member())) {
            release(slot, "the run rests this machine, because its link is slow");
        } else if (joinsOverTheNetwork(offered.member())) {
            joins.add(offered.member(), nowNs());
        } else {
            machine.onRegistered(offered.member(), offered.inGeneration(), nowNs());
        }
    }

    /** A free worker must not take the place of one that has left the same machine because of its link. */
    private boolean awaitsItsLink(Member member) {
        return machine.balance().linkRestNs(member.worker(), nowNs()) > 0
                && !machine.isRegistered(member)
                && !machine.possibleHolders().contains(member.worker())
                && members().stream()
                        .anyMatch(other -> machine.isRegistered(other)
                                && !other.worker().node().equals(member.worker().node()));
    }

    private boolean joinsOverTheNetwork(Member member) {
        return isTraining()
                && !machine.isRegistered(member)
                && members().stream()
                        .anyMatch(other ->
                                !other.worker().node().equals(member.worker().node()));
    }

    private boolean isTraining() {
        return machine.phase() == CoordinatorMachine.Phase.RUNNING;
    }

    private List<Member> members() {
        return machine.plan().generation().members();
    }

    /** Lets joining workers and members open their links, and registers the workers once they have had time for it. */
    void admitJoiners() {
        if (!life.admitsWorkers()) {
            return;
        }
        withSlot(joins.takeDue(isTraining(), nowNs())).forEach(member -> machine.onRegistered(member, 0, nowNs()));
        List<Member> joiners = withSlot(joins.takeUnannounced());
        if (!joiners.isEmpty()) {
            List<Member> members = withSlot(members());
            openLinks(members, joiners);
            openLinks(joiners, members);
        }
    }

    private List<Member> withSlot(List<Member> members) {
        return members.stream().filter(member -> slots.slotOf(member) != null).toList();
    }

    private void openLinks(List<Member> members, List<Member> peers) {
        WorkerProtocol.OpenLinks message = new WorkerProtocol.OpenLinks(
                run, peers, peers.stream().map(slots::endpoint).toList());
        members.forEach(member -> slots.slotOf(member).tell(new SlotProtocol.Deliver(member, message)));
    }

    void refuse(ActorRef<ToSlot> slot, Member member, Reason reason) {
        exclude(member, reason);
        excludeUntilCleared(slot, reason);
    }

    private void excludeUntilCleared(ActorRef<ToSlot> slot, Reason reason) {
        slots.markRefused(slot, reason, nowNs());
        slot.tell(new SlotProtocol.Release(run, reason.english()));
    }

    /**
     * Excludes an unreachable worker. Its slot is claimed again later, because nothing signals that the network has
     * been repaired.
     */
    void excludeUnreachable(ActorRef<ToSlot> slot, Member member, Reason reason) {
        exclude(member, reason);
        slots.keptOut(slot, reason, nowNs());
        slot.tell(new SlotProtocol.Release(run, reason.english()));
    }

    /** Keeps a faulty worker out of this run. The scheduler decides about the others. */
    void excludeFaulty(Member member, Reason reason) {
        ActorRef<ToSlot> slot = slots.slotOf(member);
        if (slot != null) {
            slots.markRefused(slot, reason, nowNs());

            slot.tell(new SlotProtocol.Release(run, reason.english()));
        }
    }

    /** Makes refused slots claimable after a new chapter or a readmission, except those whose workers the run has found faulty. */
    void clearRefusals() {
        slots.clearRefusalsExcept(worker -> devices.record().faulty().contains(worker.toString())
                || devices.exclusionOf(worker).isPresent());
    }

    private void exclude(Member member, Reason reason) {
        machine.onExited(member, reason, nowNs());
        events.accept(new RunNotice(
                RunNotice.Type.EXPELLED,
                machine.generationNumber(),
                member.worker().toString(),
                Math.max(0, machine.lastAcceptedStep()),
                ReasonCode.REFUSED.of(reason),
                Double.NaN));
    }

    /**
     * Returns the refusal reasons once every slot has been refused for {@link #ALL_REFUSED_TIMEOUT_NS}, otherwise empty. A run that
     * refuses a faulty worker waits instead, because the workers that outvoted it may return.
     */
    Optional<Reason> persistentRefusals() {
        boolean isWaiting = machine.phase() == CoordinatorMachine.Phase.WAITING
                && life.admitsWorkers()
                && !chapters.mismatchedWorkers().mayJoin()
                && devices.record().faulty().isEmpty();
        Reason refusals = isWaiting ? slots.refusalsIfAllRefused() : Reason.NONE;
        if (refusals.isEmpty()) {
            allRefusedSinceNs = -1;
        } else if (allRefusedSinceNs < 0) {
            allRefusedSinceNs = nowNs();
        } else if (nowNs() - allRefusedSinceNs >= ALL_REFUSED_TIMEOUT_NS) {
            return Optional.of(refusals);
        }
        return Optional.empty();
    }

    /** Releases all slots. Called when the run ends. */
    void releaseAll(String reason) {

        slots.claims().forEach(slot -> release(slot, reason));
    }

    private long nowNs() {
        return environment.nowNs();
    }
}
