package org.steelworks.ops.node.metrics;

import java.nio.ByteBuffer;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.remote.artery.RemoteInstrument;

/** Sizes of messages between processes, and the time that they take to be written and read, of one actor system. */
public final class RemoteTraffic implements Extension {
    /** Finds the one of a system. */
    public static final Id ID = new Id();

    /** Finds it. */
    public static final class Id extends AbstractExtensionId<RemoteTraffic> {
        @Override
        public RemoteTraffic createExtension(ExtendedActorSystem system) {
            return new RemoteTraffic();
        }
    }

    private volatile Meters meters;

    /** From now on messages are counted there. */
    public void into(Meters there) {
        meters = there;
    }

    private void count(String direction, int bytes, long nanos) {
        Meters there = meters;
        if (there != null) {
            there.remoteMessage(direction, bytes, nanos);
        }
    }

    /** Made by Pekko for each stream of messages, as {@code pekko.remote.artery.advanced.instruments} says. */
    public static final class Instrument extends RemoteInstrument {
        private final RemoteTraffic traffic;

        public Instrument(ExtendedActorSystem system) {
            this.traffic = ID.get(system);
        }

        @Override
        public byte identifier() {
            return 29;
        }

        @Override
        public boolean serializationTimingEnabled() {
            return true;
        }

        @Override
        public void remoteWriteMetadata(ActorRef recipient, Object message, ActorRef sender, ByteBuffer buffer) {}

        @Override
        public void remoteReadMetadata(ActorRef recipient, Object message, ActorRef sender, ByteBuffer buffer) {}

        @Override
        public void remoteMessageSent(ActorRef recipient, Object message, ActorRef sender, int size, long time) {
            traffic.count("out", size, time);
        }

        @Override
        public void remoteMessageReceived(ActorRef recipient, Object message, ActorRef sender, int size, long time) {
            traffic.count("in", size, time);
        }
    }
}
