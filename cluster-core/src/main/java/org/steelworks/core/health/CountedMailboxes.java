package org.steelworks.core.health;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/** The counted mailboxes of one actor system, by the path of their actor. */
public final class CountedMailboxes implements Extension {
    public static final Id ID = new Id();

    /** Finds the mailboxes of a system. */
    public static final class Id extends AbstractExtensionId<CountedMailboxes> {
        @Override
        public CountedMailboxes createExtension(ExtendedActorSystem system) {
            return new CountedMailboxes();
        }
    }

    private final Map<String, CountedMailbox.Queue> queues = new ConcurrentHashMap<>();

    void add(String path, CountedMailbox.Queue queue) {
        queues.put(path, queue);
    }

    public void remove(String path) {
        queues.remove(path);
    }

    /** The number of the actor's queued messages, or 0 if its mailbox is not counted. */
    public int length(String path) {
        CountedMailbox.Queue queue = queues.get(path);
        return queue == null ? 0 : queue.numberOfMessages();
    }

    /** The age of the actor's oldest queued message, or 0 if there is none. */
    public long oldestMs(String path) {
        CountedMailbox.Queue queue = queues.get(path);
        return queue == null ? 0 : queue.oldestMs(System.nanoTime());
    }
}
