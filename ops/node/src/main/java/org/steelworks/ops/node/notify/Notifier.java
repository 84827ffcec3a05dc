package org.steelworks.ops.node.notify;

import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.node.status.Alert;
import org.steelworks.ops.node.status.ClusterStateSource;
import org.steelworks.ops.remote.webhook.Webhooks;

/** Runs a control node's {@link NotificationMachine}. It is no singleton, so that it can report a missing scheduler. */
public final class Notifier extends AbstractBehavior<Notifier.Command> {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    /** The actor's own messages. */
    public sealed interface Command {}

    private record Poll() implements Command {}

    private record Alerts(List<Alert> alerts) implements Command {}

    private record PollFailed(Throwable cause) implements Command {}

    private record JobChanged(JobView job) implements Command {}

    private final ClusterStateSource board;
    private final NotificationMachine machine;
    private final boolean reportsJobs;
    private final Clock clock;

    private Notifier(
            ActorContext<Command> context,
            ClusterStateSource board,
            Webhooks webhooks,
            boolean reportsJobs,
            Clock clock) {
        super(context);
        this.board = board;
        this.machine = new NotificationMachine(clock.millis(), webhooks::send);
        this.reportsJobs = reportsJobs;
        this.clock = clock;
        if (reportsJobs) {
            context.getSystem()
                    .receptionist()
                    .tell(Receptionist.register(
                            JobScheduler.WATCHERS, context.messageAdapter(JobView.class, JobChanged::new)));
        }
    }

    /** @param reportsJobs false in the node of a command, which may run several jobs and reports its own end */
    public static Behavior<Command> create(
            ClusterStateSource board, Webhooks webhooks, boolean reportsJobs, Clock clock) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            timers.startTimerWithFixedDelay(new Poll(), POLL_INTERVAL);
            return new Notifier(context, board, webhooks, reportsJobs, clock);
        }));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Poll.class, poll -> onPoll())
                .onMessage(Alerts.class, this::onAlerts)
                .onMessage(PollFailed.class, this::onPollFailed)
                .onMessage(JobChanged.class, this::onJobChanged)
                .build();
    }

    private Behavior<Command> onPoll() {
        getContext()
                .pipeToSelf(
                        board.snapshot(),
                        (snapshot, failure) ->
                                failure == null ? new Alerts(snapshot.alerts()) : new PollFailed(failure));
        return this;
    }

    private Behavior<Command> onPollFailed(PollFailed failed) {
        getContext()
                .getLog()
                .warn(
                        "webhooks are delayed, because the alerts cannot be read: {}",
                        failed.cause().toString());
        return this;
    }

    private Behavior<Command> onAlerts(Alerts current) {
        if (isLeaving()) {
            return this;
        }
        machine.role(isSender(), clock.millis());
        machine.alerts(
                current.alerts().stream()
                        .filter(alert -> reportsJobs || alert.kind() != Alert.Kind.JOB_FAILED)
                        .toList(),
                clock.millis());
        return this;
    }

    private Behavior<Command> onJobChanged(JobChanged changed) {
        machine.role(isSender(), clock.millis());
        machine.job(changed.job());
        return this;
    }

    /** A node that shuts down would report itself as missing. */
    private boolean isLeaving() {
        MemberStatus status = Cluster.get(getContext().getSystem()).selfMember().status();
        return status.equals(MemberStatus.leaving())
                || status.equals(MemberStatus.exiting())
                || CoordinatedShutdown.get(getContext().getSystem())
                        .getShutdownReason()
                        .isPresent();
    }

    /** The sender is the oldest reachable control node. A node that sees none sends for itself. */
    private boolean isSender() {
        Cluster cluster = Cluster.get(getContext().getSystem());
        CurrentClusterState state = cluster.state();
        return StreamSupport.stream(state.getMembers().spliterator(), false)
                .filter(member -> member.hasRole("control") && member.status().equals(MemberStatus.up()))
                .filter(member -> !state.getUnreachable().contains(member))
                .reduce((first, second) -> first.isOlderThan(second) ? first : second)
                .map(oldest ->
                        oldest.uniqueAddress().equals(cluster.selfMember().uniqueAddress()))
                .orElse(true);
    }
}
