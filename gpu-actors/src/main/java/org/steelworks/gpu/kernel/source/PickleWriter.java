package org.steelworks.gpu.kernel.source;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/** A minimal writer for pickle protocol 2, sufficient for a TorchScript module without tensors. */
final class PickleWriter {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    private PickleWriter() {
        op(0x80);
        op(2);
    }

    /** Pickles an instance of {@code module.name} whose only attribute is {@code training = True}. */
    static byte[] trainingModule(String module, String name) {
        PickleWriter writer = new PickleWriter();
        writer.global(module, name);
        writer.op('q');
        writer.op(0);
        writer.op(')');
        writer.op(0x81);
        writer.op('}');
        writer.op('(');
        writer.unicode("training");
        writer.op(0x88);
        writer.op('u');
        writer.op('b');
        return writer.stop();
    }

    /** An empty tuple. */
    static byte[] emptyTuple() {
        PickleWriter writer = new PickleWriter();
        writer.op(')');
        return writer.stop();
    }

    private void op(int code) {
        out.write(code);
    }

    private void global(String module, String name) {
        op('c');
        out.writeBytes((module + "\n" + name + "\n").getBytes(StandardCharsets.UTF_8));
    }

    private void unicode(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        op('X');
        out.writeBytes(ByteBuffer.allocate(4)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(bytes.length)
                .array());
        out.writeBytes(bytes);
    }

    private byte[] stop() {
        op('.');
        return out.toByteArray();
    }
}
