package org.steelworks.core.aeron;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.steelworks.core.tensor.SharedReadOnlyBuffer;

/** A process that the test kills while it fills or uses a shared buffer. */
final class SharedBufferProcess {
    static final String NAME = "a-b";
    static final int BYTES = 1 << 20;

    private SharedBufferProcess() {}

    public static void main(String[] arguments) throws Exception {
        if (arguments[1].equals("rounds")) {
            runMapReleaseLoop(new CommonFiles(Path.of(arguments[0])));
            return;
        }
        boolean hangs = arguments[1].equals("hang");
        SharedReadOnlyBuffer buffer = new CommonFiles(Path.of(arguments[0])).map(NAME, BYTES, bytes -> {
            fill(bytes);
            if (hangs) {
                printLine("filling");
                while (System.in.read() >= 0) {
                    Thread.onSpinWait();
                }
            }
        });
        printLine("has " + buffer.bytes().get(BYTES - 1));
        while (System.in.read() >= 0) {
            Thread.onSpinWait();
        }
    }

    /** Alternately maps and releases the buffer, once for each byte on stdin. */
    private static void runMapReleaseLoop(CommonFiles files) throws IOException {
        printLine("ready");
        while (System.in.read() >= 0) {
            boolean[] filled = new boolean[1];
            try (SharedReadOnlyBuffer buffer = files.map(NAME, BYTES, bytes -> {
                filled[0] = true;
                fill(bytes);
            })) {
                printLine((filled[0] ? "filled " : "has ") + buffer.bytes().get(BYTES - 1));
                if (System.in.read() < 0) {
                    return;
                }
            }
            printLine("released");
        }
    }

    static void fill(ByteBuffer bytes) {
        while (bytes.hasRemaining()) {
            bytes.put((byte) 7);
        }
    }

    private static void printLine(String line) {
        System.out.write((line + "\n").getBytes(StandardCharsets.UTF_8), 0, line.length() + 1);
        System.out.flush();
    }
}
