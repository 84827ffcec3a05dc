package org.steelworks.data.clean.actor;

import java.time.Duration;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Runs one attempt at a unit on a data node, forwards the node's reports, and stops after the final one.
 *
 * <p>The request is resent periodically to recover from lost messages. If the node terminates, the unit is handed back
 * for rescheduling. If this actor terminates, the node aborts the attempt.
 */
final class RemoteUnit extends AbstractBehavior<RemoteUnit.Command> {
    /** Much longer than a round trip, and much shorter than an acceptable wait for a unit. */
    static final Duration RESEND_INTERVAL = Duration.ofSeconds(5);

    sealed interface Command permits Reported, Resend {}

    private record Reported(UnitReport report) implements Command {}

    private record Resend() implements Command {}

    private final ActorRef<UnitHost.Command> host;
    private final UnitHost.Do request;
    private final ActorRef<UnitReport> reportTo;

    static Behavior<Command> create(ActorRef<UnitHost.Command> host, UnitOrder request, ActorRef<UnitReport> reportTo) {
        return Behaviors.setup(
                context -> Behaviors.withTimers(timers -> new RemoteUnit(context, timers, host, request, reportTo)));
    }

    private RemoteUnit(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            ActorRef<UnitHost.Command> host,
            UnitOrder request,
            ActorRef<UnitReport> reportTo) {
        super(context);
        this.host = host;
        this.request = new UnitHost.Do(request, context.messageAdapter(UnitReport.class, Reported::new));
        this.reportTo = reportTo;
        context.watch(host);
        host.tell(this.request);
        timers.startTimerWithFixedDelay(new Resend(), RESEND_INTERVAL);
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Reported.class, this::onReported)
                .onMessage(Resend.class, this::onResend)
                .onSignal(Terminated.class, this::onHostTerminated)
                .build();
    }

    private Behavior<Command> onReported(Reported reported) {
        if (!reported.report().attempt().equals(request.order().attempt())) {
            return this;
        }
        reportTo.tell(reported.report());
        return reported.report() instanceof UnitReport.Read ? this : Behaviors.stopped();
    }

    private Behavior<Command> onResend(Resend resend) {
        host.tell(request);
        return this;
    }

    private Behavior<Command> onHostTerminated(Terminated terminated) {
        reportTo.tell(new UnitReport.Returned(request.order().attempt(), UnitReport.Why.LOST, "it left the cluster"));
        return Behaviors.stopped();
    }
}
