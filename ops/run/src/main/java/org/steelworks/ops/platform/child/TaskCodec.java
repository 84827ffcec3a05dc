package org.steelworks.ops.platform.child;

import com.esotericsoftware.kryo.Kryo;
import com.esotericsoftware.kryo.KryoException;
import com.esotericsoftware.kryo.Serializer;
import com.esotericsoftware.kryo.io.Input;
import com.esotericsoftware.kryo.io.Output;
import com.esotericsoftware.kryo.serializers.JavaSerializer;
import com.esotericsoftware.kryo.util.DefaultInstantiatorStrategy;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.objenesis.strategy.StdInstantiatorStrategy;

/**
 * Copies objects over the pipes between a node and its own child. Both run the same build as the same user, so classes need no
 * registration. Never use it for the network or for files. Not thread-safe.
 */
final class TaskCodec {
    static final int MAX_MB = 16;

    /** A sync marker that starts each frame. The reader skips to it, because native code may print to the same pipe. */
    private static final long FRAME_MARKER = 0xFF53_5445_454C_00FEL;

    private final Kryo kryo = new Kryo() {
        @Override
        @SuppressWarnings("rawtypes")
        public Serializer getDefaultSerializer(Class type) {
            return type.getName().matches("java\\.util\\.((Immutable)?Collections|\\w+Map|ArrayList)\\$.*")
                            && (Map.class.isAssignableFrom(type) || Collection.class.isAssignableFrom(type))
                    ? new ViewSerializer()
                    : super.getDefaultSerializer(type);
        }
    };

    TaskCodec() {
        kryo.setRegistrationRequired(false);
        kryo.setOptimizedGenerics(false);
        kryo.setInstantiatorStrategy(new DefaultInstantiatorStrategy(new StdInstantiatorStrategy()));
        kryo.addDefaultSerializer(Path.class, new PathSerializer());
        kryo.addDefaultSerializer(Throwable.class, new ThrowableSerializer());
    }

    /** Throws a {@code KryoBufferOverflowException}, before it writes anything, if a child's message is too large. */
    void write(OutputStream pipe, Object value) throws IOException {
        Output frame = new Output(4096, value instanceof TaskMessage ? MAX_MB << 20 : -1);
        kryo.writeClassAndObject(frame, value);
        DataOutputStream out = new DataOutputStream(pipe);
        out.writeLong(FRAME_MARKER);
        out.writeInt(frame.position());
        out.write(frame.getBuffer(), 0, frame.position());
        out.flush();
    }

    Object read(InputStream pipe) throws IOException {
        DataInputStream in = new DataInputStream(pipe);
        long lastBytes = 0;
        while (lastBytes != FRAME_MARKER) {
            lastBytes = (lastBytes << 8) | in.readUnsignedByte();
        }
        int length = in.readInt();
        byte[] frame = in.readNBytes(length);
        if (frame.length < length) {
            throw new EOFException("a task's message is incomplete");
        }
        return kryo.readClassAndObject(new Input(frame));
    }

    private static final class PathSerializer extends Serializer<Path> {
        @Override
        public void write(Kryo kryo, Output out, Path path) {
            out.writeString(path.toString());
        }

        @Override
        public Path read(Kryo kryo, Input in, Class<? extends Path> type) {
            return Path.of(in.readString());
        }
    }

    /** The JDK's unmodifiable collections and views arrive as plain copies with the same order. */
    private static final class ViewSerializer extends Serializer<Object> {
        @Override
        public void write(Kryo kryo, Output out, Object view) {
            Object copy;
            if (view instanceof Map<?, ?> map) {
                copy = map instanceof SortedMap<?, ?> sorted ? new TreeMap<>(sorted) : new LinkedHashMap<>(map);
            } else if (view instanceof Set<?> set) {
                copy = set instanceof SortedSet<?> sorted ? new TreeSet<>(sorted) : new LinkedHashSet<>(set);
            } else {
                copy = new ArrayList<>((Collection<?>) view);
            }
            kryo.writeClassAndObject(out, copy);
        }

        @Override
        public Object read(Kryo kryo, Input in, Class<?> type) {
            return kryo.readClassAndObject(in);
        }
    }

    /** Java's serialization, followed by the details that this project's exceptions keep in transient fields. */
    private static final class ThrowableSerializer extends JavaSerializer {
        @Override
        public void write(Kryo kryo, Output out, Object thrown) {
            super.write(kryo, out, thrown);
            try {
                for (Field field : transientFields(thrown)) {
                    kryo.writeClassAndObject(out, field.get(thrown));
                }
            } catch (IllegalAccessException e) {
                throw new KryoException(e);
            }
        }

        @Override
        @SuppressWarnings("rawtypes")
        public Object read(Kryo kryo, Input in, Class type) {
            Object thrown = super.read(kryo, in, type);
            try {
                for (Field field : transientFields(thrown)) {
                    field.set(thrown, kryo.readClassAndObject(in));
                }
            } catch (IllegalAccessException e) {
                throw new KryoException(e);
            }
            return thrown;
        }

        private static List<Field> transientFields(Object thrown) {
            List<Field> fields = Stream.of(thrown.getClass().getDeclaredFields())
                    .filter(field -> Modifier.isTransient(field.getModifiers())
                            && field.getDeclaringClass().getName().startsWith("org.steelworks."))
                    .sorted(Comparator.comparing(Field::getName))
                    .toList();
            fields.forEach(field -> field.setAccessible(true));
            return fields;
        }
    }
}
