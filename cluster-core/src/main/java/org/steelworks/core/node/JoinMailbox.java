package org.steelworks.core.node;

import com.typesafe.config.Config;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.InternalClusterAction;
import org.apache.pekko.dispatch.Envelope;
import org.apache.pekko.dispatch.MailboxType;
import org.apache.pekko.dispatch.MessageQueue;
import org.apache.pekko.dispatch.ProducesMessageQueue;
import org.apache.pekko.dispatch.UnboundedMessageQueueSemantics;
import scala.Option;

/**
 * The mailbox of Pekko's membership actor. It gives {@code InitJoin} requests the lowest priority and keeps only the
 * latest from each machine.
 *
 * <p>Each request takes tens of milliseconds to handle, and waiting machines keep retrying. In a FIFO queue, many such
 * machines would delay gossip and downing, and their requests would time out before the replies.
 */
public final class JoinMailbox implements MailboxType, ProducesMessageQueue<JoinMailbox.Messages> {
    /** Called by Pekko. */
    public JoinMailbox(ActorSystem.Settings settings, Config config) {}

    @Override
    public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
        return new Messages();
    }

    /** Thread-safe. */
    public static final class Messages implements MessageQueue, UnboundedMessageQueueSemantics {
        private final Queue<Envelope> otherMessages = new ArrayDeque<>();
        private final Map<Address, Envelope> joinRequests = new LinkedHashMap<>();

        @Override
        public synchronized void enqueue(ActorRef receiver, Envelope envelope) {
            if (envelope.message() instanceof InternalClusterAction.InitJoin) {
                joinRequests.put(envelope.sender().path().address(), envelope);
            } else {
                otherMessages.add(envelope);
            }
        }

        @Override
        public synchronized Envelope dequeue() {
            if (!otherMessages.isEmpty() || joinRequests.isEmpty()) {
                return otherMessages.poll();
            }
            Iterator<Envelope> requests = joinRequests.values().iterator();
            Envelope oldest = requests.next();
            requests.remove();
            return oldest;
        }

        @Override
        public synchronized int numberOfMessages() {
            return otherMessages.size() + joinRequests.size();
        }

        @Override
        public boolean hasMessages() {
            return numberOfMessages() > 0;
        }

        @Override
        public void cleanUp(ActorRef owner, MessageQueue deadLetters) {
            for (Envelope envelope = dequeue(); envelope != null; envelope = dequeue()) {
                deadLetters.enqueue(owner, envelope);
            }
        }
    }
}
