package org.steelworks.core.aeron;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;

/**
 * A process for tests to kill. It prints the shared-memory locations of two items, partly overwrites the second, and
 * runs until stdin closes.
 */
final class SharingProcess {
    static final int BYTES = 3 << 20;
    static final long SEED = 12;

    private SharingProcess() {}

    public static void main(String[] arguments) throws Exception {
        SharedMemory memory = new SharedMemory(true, new SharedFiles(Path.of(arguments[0])));
        printLocation(memory, filled(memory));
        ByteBuffer overwritten = filled(memory);
        printLocation(memory, overwritten);
        memory.invalidate(overwritten);
        overwritten.put(0, new byte[BYTES / 2]);
        System.out.write("ready\n".getBytes(StandardCharsets.UTF_8));
        System.out.flush();
        while (System.in.read() >= 0) {
            Thread.onSpinWait();
        }
    }

    private static ByteBuffer filled(SharedMemory memory) {
        return memory.allocate(BYTES).put(TestPeer.randomBytes(BYTES, SEED)).flip();
    }

    private static void printLocation(SharedMemory memory, ByteBuffer item) {
        byte[] location = memory.find(item, 0, BYTES).encode().array();
        System.out.print(HexFormat.of().formatHex(location) + "\n");
    }
}
