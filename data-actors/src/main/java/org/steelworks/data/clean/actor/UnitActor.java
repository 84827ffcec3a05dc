package org.steelworks.data.clean.actor;

import java.util.function.LongConsumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.steelworks.data.clean.flow.FailureText;
import org.steelworks.data.clean.flow.PrepareFlow;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitTally;

/** Runs one attempt at a unit in this process, reports its progress and result, and stops. */
final class UnitActor extends AbstractBehavior<UnitActor.Command> {
    sealed interface Command permits Ended, Broken {}

    private record Ended(UnitTally tally) implements Command {}

    private record Broken(Throwable cause) implements Command {}

    private final String attempt;
    private final ActorRef<UnitReport> reportTo;

    static Behavior<Command> create(PrepareFlow flow, Unit unit, String attempt, ActorRef<UnitReport> reportTo) {
        return Behaviors.setup(context -> new UnitActor(context, flow, unit, attempt, reportTo));
    }

    private UnitActor(
            ActorContext<Command> context, PrepareFlow flow, Unit unit, String attempt, ActorRef<UnitReport> reportTo) {
        super(context);
        this.attempt = attempt;
        this.reportTo = reportTo;
        context.pipeToSelf(
                flow.run(unit, attempt, context.getSystem(), progressCallback()),
                (tally, failure) -> failure == null ? new Ended(tally) : new Broken(failure));
    }

    /** Returns a callback that reports the total bytes read. The stream never calls it concurrently. */
    private LongConsumer progressCallback() {
        long[] read = {0};
        return bytes -> {
            read[0] += bytes;
            reportTo.tell(new UnitReport.Read(attempt, read[0]));
        };
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Ended.class, this::onCompleted)
                .onMessage(Broken.class, this::onFailed)
                .build();
    }

    private Behavior<Command> onCompleted(Ended completed) {
        reportTo.tell(new UnitReport.Done(attempt, completed.tally()));
        return Behaviors.stopped();
    }

    private Behavior<Command> onFailed(Broken failed) {
        getContext().getLog().debug("attempt {} failed", attempt, FailureText.cause(failed.cause()));
        reportTo.tell(new UnitReport.Failed(attempt, FailureText.of(failed.cause())));
        return Behaviors.stopped();
    }
}
