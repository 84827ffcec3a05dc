package org.steelworks.data.clean.actor;

import java.util.function.LongConsumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.steelworks.data.clean.OperatorFailure;
import org.steelworks.data.clean.flow.FailureText;
import org.steelworks.data.clean.flow.PrepareFlow;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitTally;

/** Runs one attempt at a unit in this process, reports its progress and result, and stops. */
final class UnitActor extends AbstractBehavior<UnitActor.Command> {
    sealed interface Command permits Completed, Failed {}

    private record Completed(UnitTally tally) implements Command {}

    private record Failed(Throwable cause) implements Command {}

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
                (tally, failure) -> failure == null ? new Completed(tally) : new Failed(failure));
    }

    /** Returns a callback that reports the total bytes read. The stream never calls it concurrently. */
    private LongConsumer progressCallback() {
        long[] totalBytesRead = {0};
        return bytes -> {
            totalBytesRead[0] += bytes;
            reportTo.tell(new UnitReport.Read(attempt, totalBytesRead[0]));
        };
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Completed.class, this::onCompleted)
                .onMessage(Failed.class, this::onFailed)
                .build();
    }

    private Behavior<Command> onCompleted(Completed completed) {
        reportTo.tell(new UnitReport.Done(attempt, completed.tally()));
        return Behaviors.stopped();
    }

    private Behavior<Command> onFailed(Failed failed) {
        getContext().getLog().debug("attempt {} failed", attempt, FailureText.cause(failed.cause()));
        reportTo.tell(new UnitReport.Failed(
                attempt, FailureText.of(failed.cause()), OperatorFailure.isCauseOf(failed.cause())));
        return Behaviors.stopped();
    }
}
