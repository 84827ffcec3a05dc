package org.steelworks.core.job.scheduler;

import java.time.Duration;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.jspecify.annotations.NullUnmarked;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.SchedulerNotice;

/** Periodically sends the scheduler's latest notice to all actors registered under {@link JobScheduler#NOTICES}. */
@NullUnmarked
final class NoticePublisher extends AbstractBehavior<NoticePublisher.Message> {
    private static final Duration REPEAT_INTERVAL = Duration.ofSeconds(5);

    sealed interface Message {}

    /** Replaces the current notice. */
    record Changed(SchedulerNotice notice) implements Message {}

    private record Subscribers(Set<ActorRef<SchedulerNotice>> actors) implements Message {}

    private record Repeat() implements Message {}

    /** Null until the first notice arrives. */
    private SchedulerNotice notice;

    private Set<ActorRef<SchedulerNotice>> subscribers = Set.of();

    private NoticePublisher(ActorContext<Message> context) {
        super(context);
        ActorRef<Receptionist.Listing> listings = context.messageAdapter(
                Receptionist.Listing.class,
                listing -> new Subscribers(listing.getServiceInstances(JobScheduler.NOTICES)));
        context.getSystem().receptionist().tell(Receptionist.subscribe(JobScheduler.NOTICES, listings));
    }

    static Behavior<Message> create() {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            timers.startTimerWithFixedDelay(new Repeat(), REPEAT_INTERVAL);
            return new NoticePublisher(context);
        }));
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder()
                .onMessage(Changed.class, this::onChanged)
                .onMessage(Repeat.class, repeat -> sendTo(subscribers))
                .onMessage(Subscribers.class, this::onSubscribers)
                .build();
    }

    private Behavior<Message> onChanged(Changed changed) {
        if (changed.notice().equals(notice)) {
            return this;
        }
        notice = changed.notice();
        return sendTo(subscribers);
    }

    private Behavior<Message> onSubscribers(Subscribers next) {
        Set<ActorRef<SchedulerNotice>> before = subscribers;
        subscribers = next.actors();
        return sendTo(subscribers.stream()
                .filter(subscriber -> !before.contains(subscriber))
                .toList());
    }

    private Behavior<Message> sendTo(Iterable<ActorRef<SchedulerNotice>> recipients) {
        if (notice != null) {
            recipients.forEach(subscriber -> subscriber.tell(notice));
        }
        return this;
    }
}
