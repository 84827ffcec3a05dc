package org.steelworks.ops.node.metrics;

import java.nio.ByteBuffer;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.remote.artery.RemoteInstrument;

/** A Pekko extension that measures the size and serialization time of remote messages. */
public final class RemoteTraffic implements Extension {
    /** The extension's id. */
    public static final Id ID = new Id();

    public static final class Id extends AbstractExtensionId<RemoteTraffic> {
        @Override
        public RemoteTraffic createExtension(ExtendedActorSystem system) {
            return new RemoteTraffic();
        }
    }

    private volatile Meters meters;

    /** Sets the meters that record subsequent messages. */
    public void recordTo(Meters target) {
        meters = target;
    }

    private void count(String direction, int bytes, long nanos) {
        Meters target = meters;
        if (target != null) {
            target.remoteMessage(direction, bytes, nanos);
        }
    }

    /**
     * Pekko creates an instance for each message stream, as configured in
     * {@code pekko.remote.artery.advanced.instruments}.
     */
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
