package org.steelworks.core.job.scheduler;

import java.time.Clock;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.jspecify.annotations.NullUnmarked;
import org.steelworks.core.device.BusyWorker;
import org.steelworks.core.device.DeviceReport;
import org.steelworks.core.device.Observation;
import org.steelworks.core.device.ObservationQueue;
import org.steelworks.core.device.SlotCensus;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.job.journal.JournalLink;
import org.steelworks.core.protocol.SlotProtocol;

/**
 * Exchanges the scheduler's messages about devices with slots, runs, operators and the journal. The {@link SlotCensus}
 * counts the slots, and the {@link ObservationQueue} decides what to journal. Runs in the scheduler's actor.
 */
@NullUnmarked
final class DeviceKeeper {
    record SlotsListed(Receptionist.Listing listing) implements JobScheduler.Internal {}

    record SlotInspected(SlotProtocol.Inspected answer) implements JobScheduler.Internal {}

    private record ReadmitRequester(JobScheduler.Readmit request) implements Observation.Requester {
        @Override
        public void onLifted() {
            request.replyTo().tell(new JobAnswer.Acceptable());
        }

        @Override
        public void onNothingToLift() {
            String problem = request.worker() + " has no finding and no exclusion";
            request.replyTo().tell(new JobAnswer.Refused(JobAnswer.Cause.NOT_FOUND, problem, "Check its name"));
        }
    }

    private final ActiveRuns runs;
    private final Clock clock;
    private final SlotCensus<ActorRef<SlotProtocol.ToSlot>> census;
    private final ObservationQueue observations = new ObservationQueue();
    private DeviceReport announced = DeviceReport.EMPTY;

    DeviceKeeper(ActorContext<JobScheduler.Command> context, ActiveRuns runs, Clock clock) {
        this.runs = runs;
        this.clock = clock;
        ActorRef<JobScheduler.Command> scheduler = context.getSelf();
        ActorRef<SlotProtocol.Inspected> answers =
                context.messageAdapter(SlotProtocol.Inspected.class, SlotInspected::new);
        this.census = new SlotCensus<>(
                slot -> slot.tell(new SlotProtocol.Inspect(answers)),
                counts -> scheduler.tell(new JobScheduler.WorkersCounted(counts)));
        // An actor has one adapter for each class of message, and the scheduler's is taken.
        ActorRef<Receptionist.Listing> listings = context.spawnAnonymous(Behaviors.receiveMessage(listing -> {
            scheduler.tell(new SlotsListed(listing));
            return Behaviors.same();
        }));
        context.getSystem().receptionist().tell(Receptionist.subscribe(SlotProtocol.ALL_KEY, listings));
        context.getSystem().receptionist().tell(Receptionist.subscribe(SlotProtocol.KEY, listings));
    }

    SlotCensus<ActorRef<SlotProtocol.ToSlot>> census() {
        return census;
    }

    // ---- inputs

    void onListed(SlotsListed listed) {
        if (listed.listing().isForKey(SlotProtocol.KEY)) {
            census.onInService(listed.listing().getServiceInstances(SlotProtocol.KEY));
        } else {
            census.onSlots(listed.listing().getAllServiceInstances(SlotProtocol.ALL_KEY));
        }
    }

    /** Returns whether events are due. */
    boolean onTick() {
        census.onTick(clock.millis());
        return observations.areAuditsDue(runs.liveJobs().isEmpty(), clock.millis());
    }

    void onInspected(SlotProtocol.Inspected answer) {
        census.onInspected(answer.slot(), answer.device(), answer.kind());
        census.onBusy(
                answer.slot(),
                answer.busyFor().stream()
                        .map(busy -> new BusyWorker(
                                answer.device().worker(),
                                answer.kind(),
                                new JobId(busy.run().value()),
                                busy.reason()))
                        .toList());
        observations.add(new Observation.Reported(
                answer.device(), (expected, next) -> answer.slot().tell(new SlotProtocol.Exclude(expected, next))));
    }

    /** Also takes the updates of a run that the scheduler has already given up. */
    void onUpdate(RunUpdate update) {
        if (update instanceof RunUpdate.Audited audited) {
            observations.addCleanAudits(audited.cleanMs());
        } else if (update instanceof RunUpdate.Disputed disputed) {
            observations.add(new Observation.Disputed(disputed.dispute()));
        } else if (update instanceof RunUpdate.Found found) {
            observations.add(new Observation.Found(found.finding(), found.mayExclude()));
        }
    }

    void onReadmit(JobScheduler.Readmit request) {
        String worker = request.worker();
        observations.add(new Observation.Readmission(worker, census.gpuOf(worker), new ReadmitRequester(request)));
    }

    // ---- the journal

    Optional<JournalLink.Write> nextWrite(JobTable table) {
        announce(table);
        return observations
                .nextWrite(table.devices(), census.devices(), runs.liveJobs().isEmpty(), clock.millis())
                .map(write -> toJournal(write, table.fence()));
    }

    private JournalLink.Write toJournal(ObservationQueue.Write write, long fence) {
        List<JobEvent> events = write.events().stream()
                .<JobEvent>map(event -> new JobEvent.DevicesChanged(fence, clock.millis(), event))
                .toList();
        return new JournalLink.Write(events, () -> write.onCommit().accept(clock.millis()), null);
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
        census.inspectAll();
    }
}
