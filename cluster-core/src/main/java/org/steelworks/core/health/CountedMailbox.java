package org.steelworks.core.health;

import com.typesafe.config.Config;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.dispatch.Envelope;
import org.apache.pekko.dispatch.MailboxType;
import org.apache.pekko.dispatch.MessageQueue;
import org.apache.pekko.dispatch.ProducesMessageQueue;
import org.apache.pekko.dispatch.UnboundedMessageQueueSemantics;
import scala.Option;

/**
 * An unbounded mailbox that cheaply tracks its length and the age of its oldest message. Configured as
 * {@code steel.counted-mailbox}.
 */
public final class CountedMailbox implements MailboxType, ProducesMessageQueue<CountedMailbox.Queue> {
    /** Called by Pekko through reflection. */
    public CountedMailbox(ActorSystem.Settings settings, Config config) {}

    @Override
    public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
        Queue queue = new Queue();
        if (owner.isDefined() && system.isDefined()) {
            CountedMailboxes.ID.get(system.get()).add(owner.get().path().toStringWithoutAddress(), queue);
        }
        return queue;
    }

    static final class Queue implements MessageQueue, UnboundedMessageQueueSemantics {
        private final ConcurrentLinkedQueue<Envelope> messages = new ConcurrentLinkedQueue<>();
        /** The arrival time of each message. Concurrent senders may swap the times of adjacent messages. */
        private final ConcurrentLinkedQueue<Long> times = new ConcurrentLinkedQueue<>();

        private final AtomicInteger length = new AtomicInteger();

        @Override
        public void enqueue(ActorRef receiver, Envelope message) {
            length.incrementAndGet();
            times.add(System.nanoTime());
            messages.add(message);
        }

        @Override
        public Envelope dequeue() {
            Envelope message = messages.poll();
            if (message != null) {
                length.decrementAndGet();
                times.poll();
            }
            return message;
        }

        long oldestMs(long nowNs) {
            Long first = times.peek();
            return first == null ? 0 : Math.max(0, (nowNs - first) / 1_000_000);
        }

        @Override
        public int numberOfMessages() {
            return length.get();
        }

        @Override
        public boolean hasMessages() {
            return !messages.isEmpty();
        }

        @Override
        public void cleanUp(ActorRef owner, MessageQueue deadLetters) {
            for (Envelope message = dequeue(); message != null; message = dequeue()) {
                deadLetters.enqueue(owner, message);
            }
        }
    }
}
