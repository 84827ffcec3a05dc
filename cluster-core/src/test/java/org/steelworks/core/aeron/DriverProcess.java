package org.steelworks.core.aeron;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** A media driver process for tests to kill. It prints the driver's folder and runs until stdin closes. */
final class DriverProcess {
    private DriverProcess() {}

    public static void main(String[] arguments) throws Exception {
        try (MediaDriverOwner driver = MediaDriverOwner.start(TestPeer.settings(Path.of(arguments[0])), "node-1", 1)) {
            System.out.write((driver.driverFolder() + "\n").getBytes(StandardCharsets.UTF_8));
            System.out.flush();
            while (System.in.read() >= 0) {
                Thread.onSpinWait();
            }
        }
    }
}
