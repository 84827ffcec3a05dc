package org.steelworks.ops.node.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A worker process for tests: says how it was called, then waits for the end of its standard input. With the system
 * property {@code refuse}, or while the file of {@code refuse.while} is there, it ends at once with code 7; with {@code
 * fill} one of its threads fills the heap.
 */
public final class WaitingWorker {
    private WaitingWorker() {}

    @SuppressWarnings("ModifiedButNotUsed")
    public static void main(String[] arguments) throws IOException {
        System.out.println("called with " + String.join(" ", arguments));
        System.out.flush();
        String broken = System.getProperty("refuse.while", "");
        if (System.getProperty("refuse") != null || (!broken.isEmpty() && Files.exists(Path.of(broken)))) {
            System.out.println("no device in this machine");
            System.exit(7);
        }
        if (System.getProperty("fill") != null) {
            new Thread(() -> {
                        List<byte[]> kept = new ArrayList<>();
                        while (true) {
                            kept.add(new byte[1 << 20]);
                        }
                    })
                    .start();
        }
        while (System.in.read() >= 0) {
            continue;
        }
        System.exit(0);
    }
}
