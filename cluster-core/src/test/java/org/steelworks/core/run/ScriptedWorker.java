package org.steelworks.core.run;

import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.bucket.SavedBucket;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.device.DeviceRecord;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.AuditResult;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.generation.WorkerMemory;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;

/**
 * A fake slot and worker process in one actor, for coordinator tests. It implements the slot and worker protocols,
 * completes steps on request, and produces the same synthetic results as every other scripted worker.
 */
final class ScriptedWorker {
    /** Another run may claim the slot once the current run's coordinator has been gone this long. */
    private static final long ORPHAN_TIMEOUT_NS = 1_000_000_000L;

    /**
     * Completes and reports the steps up to {@code targetStep}. After the last step, the worker also reports that it has
     * finished and saved its checkpoint part.
     */
    private record Advance(long targetStep) {}

    /** Simulates a kill and restart of the process. */
    private record Die() {}

    private record ReportReplicaMismatch() {}

    private record HeartbeatTick() {}

    private record ReportOverdue() {}

    private final WorkerId id;
    private final Fingerprint fingerprint;
    private final int bucketCount;
    private final ActorRef<Object> ref;

    // accessed only by the actor
    private ActorRef<SlotProtocol.FromSlot> coordinator;
    private RunSetup setup;
    private long orphanedSinceNs = -1;
    private GenerationPlan plan;
    private long incarnation = 1;
    private long decided = -1;
    private long decisionGeneration;
    private long enteredGeneration;
    volatile Endpoint feed;
    /** The link failure to report when stopped, or null. */
    volatile String linkFailure;

    /** While true, the slot keeps plans from its process, as it does while it copies their files. */
    volatile boolean copyingFiles;

    /** While true, the results of audits do not reach the coordinator. */
    volatile boolean losesAuditResults;

    /** Whether an offer has been sent. It then precedes the offers of workers that are created later. */
    volatile boolean hasOffered;

    final AtomicInteger plans = new AtomicInteger();
    final AtomicInteger planReminders = new AtomicInteger();
    private WorkerProtocol.Enter keptPlan;

    private long requestedStep;
    private long heartbeatCount;
    private final TreeMap<Long, Decision> unacknowledgedDecisions = new TreeMap<>();

    final List<String> eventLog = java.util.Collections.synchronizedList(new ArrayList<>());

    ScriptedWorker(ActorTestKit kit, int slot, Fingerprint fingerprint, int bucketCount) {
        this(kit, new WorkerId("node", slot), fingerprint, bucketCount);
    }

    ScriptedWorker(ActorTestKit kit, WorkerId id, Fingerprint fingerprint, int bucketCount) {
        this.id = id;
        this.fingerprint = fingerprint;
        this.bucketCount = bucketCount;
        this.ref = kit.spawn(behavior());
        ActorRef<SlotProtocol.ToSlot> slotRef = ref.narrow();
        kit.system().receptionist().tell(Receptionist.register(SlotProtocol.KEY, slotRef));
        kit.system().receptionist().tell(Receptionist.register(SlotProtocol.ALL_KEY, slotRef));
    }

    static Decision decision(long step) {
        return new Decision(
                step,
                true,
                step,
                10.0 / step,
                0.5,
                1,
                1e-3,
                new Digest128(step, 7 * step),
                new Digest128(1, step),
                null,
                null,
                List.of());
    }

    void advance(long targetStep) {
        ref.tell(new Advance(targetStep));
    }

    void die() {
        ref.tell(new Die());
    }

    /** Reports that this worker's replica of a bucket differs from the first member's. */
    void reportReplicaMismatch() {
        ref.tell(new ReportReplicaMismatch());
    }

    /** Reports the current step as overdue. */
    void reportOverdue() {
        ref.tell(new ReportOverdue());
    }

    /** Simulates the removal of the worker's machine. */
    void leave(ActorTestKit kit) {
        kit.stop(ref);
    }

    WorkerId id() {
        return id;
    }

    private Behavior<Object> behavior() {
        return Behaviors.withTimers(timers -> {
            timers.startTimerWithFixedDelay(new HeartbeatTick(), Duration.ofMillis(250));
            return handlers();
        });
    }

    /** Sends a heartbeat. Until asked to advance, the worker appears to be computing a long step. */
    private Behavior<Object> onHeartbeatTick(HeartbeatTick beat) {
        if (coordinator != null) {
            Progress progress = new Progress(Activity.COMPUTING, ++heartbeatCount, heartbeatCount, 0);
            notice(new StepNotice.Heartbeat(plan == null ? 0 : plan.generation().number(), progress, -1, List.of()));
            reportPausingAudit();
        }
        return Behaviors.same();
    }

    /** Like a real worker, this one repeats the result while it waits, because a restarted coordinator has missed it. */
    private void reportPausingAudit() {
        if (plan != null && plan.audit().mode().pausesTraining() && !losesAuditResults) {
            notice(new StepNotice.Audited(
                    plan.generation().number(),
                    decided + 1,
                    new AuditResult(List.of(), List.of(), 0, List.of()),
                    plan.lastStep()));
        }
    }

    private Behavior<Object> handlers() {
        return Behaviors.setup(context -> Behaviors.receive(Object.class)
                .onMessage(HeartbeatTick.class, this::onHeartbeatTick)
                .onMessage(SlotProtocol.Claim.class, claim -> onClaim(context, claim))
                .onMessage(SlotProtocol.Inspect.class, inspect -> {
                    inspect.replyTo()
                            .tell(new SlotProtocol.Inspected(
                                    ref.narrow(),
                                    new DeviceRecord.Present(id.toString(), "", null),
                                    DeviceKind.of(fingerprint.items())));
                    return Behaviors.same();
                })
                .onMessage(SlotProtocol.Deliver.class, this::onDeliver)
                .onMessage(SlotProtocol.RepeatPlan.class, this::onRepeatPlan)
                .onMessage(SlotProtocol.Expel.class, expel -> onDie())
                .onMessage(SlotProtocol.ExpelIfSilent.class, expel -> onDie())
                .onMessage(SlotProtocol.Release.class, this::onRelease)
                .onMessage(Advance.class, this::onAdvance)
                .onMessage(Die.class, die -> onDie())
                .onMessage(ReportReplicaMismatch.class, reportReplicaMismatch -> {
                    notice(new StepNotice.Differs(plan.generation().number(), decided, 0, 0));
                    return Behaviors.same();
                })
                .onMessage(ReportOverdue.class, reportOverdue -> {
                    notice(new StepNotice.Overdue(plan.generation().number(), decided + 1, List.of()));
                    return Behaviors.same();
                })
                .onSignal(Terminated.class, terminated -> {
                    if (coordinator != null && terminated.getRef().path().equals(coordinator.path())) {
                        orphanedSinceNs = System.nanoTime();
                    }
                    return Behaviors.same();
                })
                .build());
    }

    private Member member() {
        return new Member(id, incarnation);
    }

    private Behavior<Object> onClaim(ActorContext<Object> context, SlotProtocol.Claim claim) {
        boolean sameRun = setup == null || setup.run().equals(claim.setup().run());
        boolean orphan = orphanedSinceNs >= 0 && System.nanoTime() - orphanedSinceNs >= ORPHAN_TIMEOUT_NS;
        if (!sameRun && coordinator != null && !orphan) {
            claim.coordinator().tell(new SlotProtocol.Busy(id, ref.narrow(), setup.run()));
            return Behaviors.same();
        }
        if (!sameRun) {
            plan = null;
            decided = -1;
            requestedStep = 0;
            unacknowledgedDecisions.clear();
        }
        setup = claim.setup();
        orphanedSinceNs = -1;
        coordinator = claim.coordinator();
        context.watch(coordinator);
        coordinator.tell(new SlotProtocol.Claimed(id, "", "", ref.narrow()));
        register();
        return Behaviors.same();
    }

    private void register() {
        long currentGeneration = plan == null ? 0 : plan.generation().number();
        sendToCoordinator(new WorkerProtocol.Offered(
                setup.run(),
                member(),
                fingerprint,
                new Endpoint("m", 1 + id.slot(), ""),
                currentGeneration,
                1e9,
                WorkerMemory.UNKNOWN,
                fingerprint.items().containsKey(Fingerprint.FAILED_MATMULS)
                        ? Reason.plain("a gradient differs")
                        : Reason.NONE));
        hasOffered = true;
    }

    private void sendToCoordinator(WorkerProtocol.FromWorker message) {
        if (coordinator != null) {
            coordinator.tell(new SlotProtocol.Heard(ref.narrow(), message));
        }
    }

    private Behavior<Object> onDie() {
        eventLog.add("die");
        Member dead = member();
        incarnation++;
        plan = null;
        decided = -1;
        requestedStep = 0;
        unacknowledgedDecisions.clear();
        if (coordinator != null) {
            coordinator.tell(new SlotProtocol.Exited(dead, Reason.plain("was killed"), false));
            register();
        }
        return Behaviors.same();
    }

    private Behavior<Object> onRelease(SlotProtocol.Release release) {
        eventLog.add("release: " + release.reason());
        if (setup == null || !setup.run().equals(release.run())) {
            return Behaviors.same();
        }
        coordinator = null;
        plan = null;
        decided = -1;
        return Behaviors.same();
    }

    private Behavior<Object> onDeliver(SlotProtocol.Deliver deliver) {
        if (!deliver.member().equals(member())) {
            return Behaviors.same();
        }
        if (deliver.message() instanceof WorkerProtocol.Stop stop) {
            if (linkFailure != null && plan != null && plan.generation().number() <= stop.number()) {
                sendToCoordinator(new WorkerProtocol.Unreached(setup.run(), member(), Reason.plain(linkFailure)));
            }
            sendToCoordinator(new WorkerProtocol.Stopped(setup.run(), member(), stop.number(), stopReport()));
            if (plan != null && plan.generation().number() <= stop.number()) {
                plan = null;
            }
        } else if (deliver.message() instanceof WorkerProtocol.Enter enter) {
            plans.incrementAndGet();
            keptPlan = enter;
            if (coordinator != null) {
                coordinator.tell(new SlotProtocol.PlanReceived(
                        member(), enter.plan().generation().number()));
            }
            onEnter(enter);
        } else if (deliver.message() instanceof WorkerProtocol.OpenLinks links) {
            eventLog.add("open links to " + links.peers() + (plan == null ? "" : " while training"));
        } else if (deliver.message() instanceof WorkerProtocol.Recorded recorded) {
            unacknowledgedDecisions.headMap(recorded.step(), true).clear();
        }
        return Behaviors.same();
    }

    private Behavior<Object> onRepeatPlan(SlotProtocol.RepeatPlan repeat) {
        planReminders.incrementAndGet();
        if (repeat.member().equals(member())) {
            onEnter(keptPlan);
        }
        return Behaviors.same();
    }

    private StopReport stopReport() {
        if (decided < 0) {
            return StopReport.empty();
        }
        BitSet allBuckets = new BitSet();
        allBuckets.set(0, bucketCount);
        return new StopReport(
                decided,
                decided,
                decisionGeneration,
                decided,
                decisionGeneration,
                allBuckets,
                allBuckets,
                enteredGeneration,
                decisionGeneration == 0 ? null : decision(decided),
                List.copyOf(unacknowledgedDecisions.values()));
    }

    private void onEnter(WorkerProtocol.Enter enter) {
        if (copyingFiles) {
            return;
        }
        if (plan == null) {
            plan = enter.plan();
            feed = enter.feed();
            eventLog.add("enter " + plan.generation().number() + " from "
                    + plan.base().step());
            decided = plan.base().step();
            decisionGeneration = plan.decidedIn();
            enteredGeneration = plan.generation().number();
            unacknowledgedDecisions.tailMap(decided, false).clear();
            if (plan.decision() != null && decided > plan.recordedThrough()) {
                unacknowledgedDecisions.putIfAbsent(decided, plan.decision());
            }
        }
        notice(new StepNotice.Ready(plan.generation().number()));
        reportPausingAudit();
        if (requestedStep > decided || plan.lastStep() == decided) {
            runStepsThrough(Math.max(requestedStep, decided));
        }
    }

    private void notice(StepNotice notice) {
        sendToCoordinator(new WorkerProtocol.Notified(setup.run(), member(), notice));
    }

    private Behavior<Object> onAdvance(Advance advance) {
        requestedStep = advance.targetStep();
        if (plan != null) {
            runStepsThrough(advance.targetStep());
        }
        return Behaviors.same();
    }

    /**
     * Decides steps and reports all but the newest as stable. The newest becomes stable with the next step, or at once
     * if it is the last.
     */
    private void runStepsThrough(long targetStep) {
        if (plan.audit().mode().pausesTraining()) {
            return;
        }
        long generationNumber = plan.generation().number();
        while (decided < Math.min(targetStep, plan.lastStep())) {
            decided++;
            decisionGeneration = generationNumber;
            unacknowledgedDecisions.put(decided, decision(decided));
        }
        List<StableStep> stable = unacknowledgedDecisions.headMap(decided, false).values().stream()
                .map(decision -> new StableStep(decision, 1_000_000, 0))
                .toList();
        notice(new StepNotice.Stable(generationNumber, decided, stable));
        if (decided == plan.lastStep()) {
            finish(generationNumber);
        }
    }

    private void finish(long generationNumber) {
        List<Integer> primaryBuckets = new ArrayList<>();
        List<Digest128> digests = new ArrayList<>();
        int index = plan.generation().indexOf(member());
        for (int bucket = 0; bucket < bucketCount; bucket++) {
            if (plan.generation().primary(bucket) == index) {
                primaryBuckets.add(bucket);
                digests.add(new Digest128(bucket, decided));
            }
        }
        StableStep last = decisionGeneration == 0 ? null : new StableStep(decision(decided), 1_000_000, 0);
        notice(new StepNotice.Finished(
                generationNumber, decided, last, primaryBuckets, digests, ValidationLosses.NONE));
        sendToCoordinator(new WorkerProtocol.Saved(
                setup.run(),
                member(),
                generationNumber,
                decided,
                decided,
                "buckets-" + id.slot() + ".safetensors",
                1,
                primaryBuckets.stream()
                        .map(b -> new SavedBucket(b, List.of(), List.of()))
                        .toList()));
    }
}
