package org.steelworks.core.kryo;

import com.esotericsoftware.kryo.Kryo;
import com.esotericsoftware.kryo.KryoException;
import com.esotericsoftware.kryo.Serializer;
import com.esotericsoftware.kryo.io.KryoBufferOverflowException;
import com.esotericsoftware.kryo.io.Output;
import java.util.function.Supplier;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.serialization.SerializerWithStringManifest;
import org.steelworks.core.kryo.WireRefusedException.Reason;

/**
 * The Pekko serializer for all {@link WireMessage}s. Input is untrusted. An unknown class or ID, a length beyond the
 * end of the input, an oversized message or excessive nesting causes a {@link WireRefusedException} before memory is
 * allocated for it. Thread-safe.
 */
public final class KryoSerializer extends SerializerWithStringManifest {
    /** The serializer ID in Pekko's envelopes. It must never change. */
    public static final int IDENTIFIER = 21_321;

    /** The format version. Change it when the encoding of existing messages changes, but not when a class is added. */
    static final String MANIFEST = "k2";

    private static final int MAX_RETAINED_BUFFER_BYTES = 64 << 10;
    private static final String DEPTH_ERROR_PREFIX = "Max depth exceeded";

    private final KryoSettings settings;
    private final ThreadLocal<ThreadState> threadState;

    /** Called reflectively by Pekko, which requires this signature. */
    public KryoSerializer(ExtendedActorSystem system) {
        this(
                KryoRegistry.standard(),
                KryoSettings.from(system.settings().config()),
                // Lazy, because the typed extension is unavailable while the system is being built.
                () -> new ActorRefSerializer(ActorRefResolver.get(Adapter.toTyped(system))));
    }

    KryoSerializer(KryoRegistry registry, KryoSettings settings, Supplier<Serializer<ActorRef<?>>> actorRefs) {
        this.settings = settings;
        this.threadState = ThreadLocal.withInitial(
                () -> new ThreadState(new WireKryo(registry, settings.maxDepth(), actorRefs.get()), settings));
    }

    @Override
    public int identifier() {
        return IDENTIFIER;
    }

    @Override
    public String manifest(Object message) {
        return MANIFEST;
    }

    @Override
    public byte[] toBinary(Object message) {
        ThreadState state = threadState.get();
        try {
            Output output = state.freshOutput();
            state.kryo.writeClassAndObject(output, message);
            return output.toBytes();
        } catch (Exception e) {
            throw sneakyThrow(
                    reason(e) == Reason.TOO_LARGE
                            ? tooLarge(message)
                            : refusal("writing " + message.getClass().getName(), e));
        } finally {
            state.kryo.reset();
        }
    }

    @Override
    public Object fromBinary(byte[] bytes, String manifest) throws WireRefusedException {
        if (!manifest.equals(MANIFEST)) {
            throw new WireRefusedException(
                    Reason.UNKNOWN_MANIFEST, "'" + manifest + "', this process reads '" + MANIFEST + "'", null);
        }
        if (bytes.length > settings.maxReadBytes()) {
            throw new WireRefusedException(
                    Reason.TOO_LARGE,
                    bytes.length + " bytes, at most " + settings.maxReadBytes()
                            + " are read: steel.wire.max-message-bytes",
                    null);
        }
        return read(bytes);
    }

    private Object read(byte[] bytes) throws WireRefusedException {
        Kryo kryo = threadState.get().kryo;
        BoundedInput input = new BoundedInput(bytes);
        Object message;
        try {
            message = kryo.readClassAndObject(input);
        } catch (Exception e) {
            throw refusal("reading " + bytes.length + " bytes", e);
        } finally {
            kryo.reset();
        }
        if (!(message instanceof WireMessage)) {
            String actualType = message == null ? "null" : message.getClass().getName();
            throw new WireRefusedException(Reason.NOT_A_MESSAGE, actualType, null);
        }
        if (input.remaining() > 0) {
            throw new WireRefusedException(Reason.MALFORMED, input.remaining() + " bytes follow the message", null);
        }
        return message;
    }

    /** Builds a detailed error for the sender, because the receiver is not notified of the dropped message. */
    private WireRefusedException tooLarge(Object message) {
        return new WireRefusedException(
                Reason.TOO_LARGE,
                "a " + message.getClass().getName() + " has more than the " + settings.maxWriteBytes()
                        + " bytes that a message to another process may have, and is not sent. Raise"
                        + " steel.wire.max-message-bytes and pekko.remote.artery.advanced.maximum-frame-size",
                null);
    }

    private WireRefusedException refusal(String operation, Exception failure) {
        Throwable cause = failure;
        for (Throwable current = failure; current != null; current = current.getCause()) {
            cause = current;
        }
        return new WireRefusedException(reason(failure), operation + ": " + cause.getMessage(), failure);
    }

    private static Reason reason(Exception failure) {
        for (Throwable current = failure; current != null; current = current.getCause()) {
            if (current instanceof UnknownWireClass) {
                return Reason.UNKNOWN_CLASS;
            }
            if (current instanceof KryoBufferOverflowException) {
                return Reason.TOO_LARGE;
            }
            if (current instanceof KryoException
                    && String.valueOf(current.getMessage()).startsWith(DEPTH_ERROR_PREFIX)) {
                return Reason.TOO_DEEP;
            }
        }
        return Reason.MALFORMED;
    }

    /** Throws a checked exception that Pekko expects but its method does not declare. */
    @SuppressWarnings("unchecked")
    private static <E extends Exception> RuntimeException sneakyThrow(Exception refusal) throws E {
        throw (E) refusal;
    }

    /** The per-thread Kryo instance and output buffer. */
    private static final class ThreadState {
        private final WireKryo kryo;
        private final KryoSettings settings;
        private Output output;

        ThreadState(WireKryo kryo, KryoSettings settings) {
            this.kryo = kryo;
            this.settings = settings;
            this.output = newOutput();
        }

        Output freshOutput() {
            if (output.getBuffer().length > MAX_RETAINED_BUFFER_BYTES) {
                output = newOutput();
            }
            output.reset();
            return output;
        }

        private Output newOutput() {
            return new Output(Math.min(1024, settings.maxWriteBytes()), settings.maxWriteBytes());
        }
    }
}
