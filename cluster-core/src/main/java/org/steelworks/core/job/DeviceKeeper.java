package org.steelworks.core.job;

import java.time.Clock;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.steelworks.core.device.DeviceEvent;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.device.DeviceRecord;
import org.steelworks.core.device.DeviceReport;
import org.steelworks.core.device.Exclusion;
import org.steelworks.core.id.JobId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.SlotProtocol;

/**
 * Keeps the cluster's {@link DeviceRecord}. It journals what runs, slots and operators say about devices, and passes the
 * record on to the runs and the slots. It also counts the slots by their kind. Runs in the scheduler's actor.
 */
final class DeviceKeeper {
    /** Clean audits are collected for this long, so that a job with frequent audits cannot flood the journal. */
    private static final long AUDITS_INTERVAL_MS = 10_000;
    /** Messages between nodes can be lost. */
    private static final long INSPECTION_INTERVAL_MS = 5_000;

    record SlotsListed(Receptionist.Listing listing) implements JobScheduler.Internal {}

    record SlotInspected(SlotProtocol.Inspected answer) implements JobScheduler.Internal {}

    /** @param onJournalled receives the events once they are durable */
    private record Observation(
            Function<DeviceRecord, List<DeviceEvent>> decide, Consumer<List<DeviceEvent>> onJournalled) {}

    private final ActiveRuns runs;
    private final Clock clock;
    private final ActorRef<SlotProtocol.Inspected> answers;
    /** By subject. A later observation of a subject replaces one that still waits for the journal. */
    private final Map<Object, Observation> observations = new LinkedHashMap<>();

    private final Map<String, Long> cleanMs = new TreeMap<>();
    private final Map<ActorRef<SlotProtocol.ToSlot>, DeviceRecord.Present> present = new HashMap<>();
    private final ActorRef<JobScheduler.Command> scheduler;
    private final Map<ActorRef<SlotProtocol.ToSlot>, DeviceKind> kinds = new HashMap<>();
    private Set<ActorRef<SlotProtocol.ToSlot>> slots = Set.of();
    /** The reachable slots that runs may claim. */
    private Set<ActorRef<SlotProtocol.ToSlot>> inService = Set.of();

    private Map<DeviceKind, Map<ActorRef<SlotProtocol.ToSlot>, Integer>> pools = Map.of();
    private Map<String, DeviceKind> kindsByWorker = Map.of();
    private Map<DeviceKind, Integer> counts = Map.of();
    private boolean countDue;
    private DeviceReport announced = DeviceReport.EMPTY;
    private long auditsWrittenMs;
    private long inspectedMs;

    DeviceKeeper(ActorContext<JobScheduler.Command> context, ActiveRuns runs, Clock clock) {
        this.runs = runs;
        this.clock = clock;
        this.answers = context.messageAdapter(SlotProtocol.Inspected.class, SlotInspected::new);
        this.scheduler = context.getSelf();
        // An actor has one adapter for each class of message, and the scheduler's is taken.
        ActorRef<Receptionist.Listing> listings = context.spawnAnonymous(Behaviors.receiveMessage(listing -> {
            scheduler.tell(new SlotsListed(listing));
            return Behaviors.same();
        }));
        context.getSystem().receptionist().tell(Receptionist.subscribe(SlotProtocol.ALL_KEY, listings));
        context.getSystem().receptionist().tell(Receptionist.subscribe(SlotProtocol.KEY, listings));
    }

    // ---- observations

    void onListed(SlotsListed listed) {
        if (listed.listing().isForKey(SlotProtocol.KEY)) {
            inService = listed.listing().getServiceInstances(SlotProtocol.KEY);
        } else {
            slots = listed.listing().getAllServiceInstances(SlotProtocol.ALL_KEY);
            present.keySet().retainAll(slots);
            kinds.keySet().retainAll(slots);
            inspect(slot -> !present.containsKey(slot));
        }
        countWhenKnown();
    }

    /** Slots that appear together are counted together, so that a job can choose among them. The next tick ends the wait. */
    private void countWhenKnown() {
        countDue = true;
        if (kinds.keySet().containsAll(inService)) {
            count();
        }
    }

    private void count() {
        Map<DeviceKind, Map<ActorRef<SlotProtocol.ToSlot>, Integer>> nextPools = new HashMap<>();
        Map<DeviceKind, Integer> nextCounts = new HashMap<>();
        kindsByWorker = new HashMap<>();
        kinds.forEach((slot, kind) -> {
            String worker = present.get(slot).worker();
            nextPools
                    .computeIfAbsent(kind, key -> new HashMap<>())
                    .put(slot, WorkerId.parse(worker).slot());
            nextCounts.merge(kind, inService.contains(slot) ? 1 : 0, Integer::sum);
            kindsByWorker.put(worker, kind);
        });
        if (!nextPools.equals(pools) || !nextCounts.equals(counts)) {
            pools = nextPools;
            counts = nextCounts;
            scheduler.tell(new JobScheduler.WorkersCounted(counts));
        }
        countDue = false;
    }

    /** The slots of one kind with their numbers, whether or not they are in service. */
    Map<ActorRef<SlotProtocol.ToSlot>, Integer> slotsOf(DeviceKind pool) {
        return pools.getOrDefault(pool, Map.of());
    }

    /** Null if the worker's slot has not reported its kind. */
    DeviceKind kindOf(String worker) {
        return kindsByWorker.get(worker);
    }

    private void inspect(Predicate<ActorRef<SlotProtocol.ToSlot>> filter) {
        slots.stream().filter(filter).sorted().forEach(slot -> slot.tell(new SlotProtocol.Inspect(answers)));
    }

    /** Returns whether events are due. */
    boolean onTick() {
        if (Math.abs(clock.millis() - inspectedMs) >= INSPECTION_INTERVAL_MS) {
            inspectedMs = clock.millis();
            inspect(slot -> true);
        } else {
            inspect(slot -> inService.contains(slot) && !present.containsKey(slot));
        }
        if (countDue) {
            count();
        }
        return areAuditsDue();
    }

    void onInspected(SlotProtocol.Inspected answer) {
        DeviceRecord.Present device = answer.device();
        if (slots.contains(answer.slot())) {
            present.put(answer.slot(), device);
            if (!answer.kind().equals(kinds.put(answer.slot(), answer.kind()))) {
                countWhenKnown();
            }
        }
        observations.put(
                device.worker(),
                new Observation(record -> record.onPresent(device), events -> updateSlot(answer.slot(), device)));
    }

    private void updateSlot(ActorRef<SlotProtocol.ToSlot> slot, DeviceRecord.Present device) {
        Exclusion recorded =
                announced.exclusionOf(device.worker(), device.gpu()).orElse(null);
        if (!Objects.equals(recorded, device.mark())) {
            slot.tell(new SlotProtocol.Exclude(device.mark(), recorded));
        }
    }

    /** Also takes the updates of a run that the scheduler has already given up. */
    void onUpdate(RunUpdate update) {
        if (update instanceof RunUpdate.Audited audited) {
            cleanMs.putAll(audited.cleanMs());
        } else if (update instanceof RunUpdate.Disputed disputed) {
            observations.put(
                    new JobId(disputed.dispute().job()),
                    new Observation(record -> record.onDispute(disputed.dispute()), events -> {}));
        } else if (update instanceof RunUpdate.Found found) {
            observations.put(
                    found,
                    new Observation(
                            record -> record.onFinding(found.finding(), found.mayExclude(), present.values()),
                            events -> {}));
        }
    }

    void onReadmit(JobScheduler.Readmit request) {
        String gpu = present.values().stream()
                .filter(device -> device.worker().equals(request.worker()))
                .map(DeviceRecord.Present::gpu)
                .findAny()
                .orElse("");
        observations.put(
                request,
                new Observation(
                        record -> record.onReadmission(request.worker(), gpu, clock.millis()),
                        events -> request.replyTo()
                                .tell(
                                        events.isEmpty()
                                                ? new JobAnswer.Refused(
                                                        JobAnswer.Cause.NOT_FOUND,
                                                        request.worker() + " has no finding and no exclusion",
                                                        "Check its name")
                                                : new JobAnswer.Acceptable())));
    }

    // ---- the journal

    private boolean areAuditsDue() {
        return !cleanMs.isEmpty()
                && (Math.abs(clock.millis() - auditsWrittenMs) >= AUDITS_INTERVAL_MS
                        || runs.liveJobs().isEmpty());
    }

    /** Returns the next write, or null. Clean audits precede a finding, because they bound what it concerns. */
    JournalLink.Write nextWrite(JobTable table) {
        announce(table);
        if (areAuditsDue()
                || (!cleanMs.isEmpty() && observations.keySet().stream().anyMatch(RunUpdate.Found.class::isInstance))) {
            Map<String, Long> written = new TreeMap<>(cleanMs);
            return write(table, List.of(new DeviceEvent.Audited(written)), () -> {
                written.forEach(cleanMs::remove);
                auditsWrittenMs = clock.millis();
            });
        }
        while (!observations.isEmpty()) {
            Object subject = observations.keySet().iterator().next();
            Observation observation = observations.get(subject);
            List<DeviceEvent> events = observation.decide().apply(table.devices());
            if (!events.isEmpty()) {
                return write(table, events, () -> {
                    observations.remove(subject, observation);
                    if (subject instanceof JobScheduler.Readmit) {
                        observation.onJournalled().accept(events);
                    }
                });
            }
            observations.remove(subject);
            observation.onJournalled().accept(events);
        }
        return null;
    }

    private JournalLink.Write write(JobTable table, List<DeviceEvent> events, Runnable onCommit) {
        return new JournalLink.Write(
                events.stream()
                        .<JobEvent>map(event -> new JobEvent.DevicesChanged(table.fence(), clock.millis(), event))
                        .toList(),
                onCommit,
                null);
    }

    /** Passes a changed record to the training runs, and has the slots compare their exclusions with it. */
    @SuppressWarnings("ReferenceEquality") // The record replaces its report on each change.
    private void announce(JobTable table) {
        if (table.devices().report() == announced) {
            return;
        }
        announced = table.devices().report();
        DeviceReport forRuns = announced.withoutDisputes();
        runs.liveJobs().stream()
                .filter(job -> table.find(job) != null && table.find(job).isTraining())
                .forEach(job -> runs.find(job).inform(forRuns));
        inspect(slot -> true);
    }
}
