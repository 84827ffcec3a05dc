package org.steelworks.gpu.tensor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** The kernel's list of PCI devices, which shows a GPU even if it has no driver. */
record PciDevices(Path folder) {
    static final PciDevices LOCAL = new PciDevices(Path.of("/sys/bus/pci/devices"));

    private static final String NVIDIA = "0x10de";
    private static final String DISPLAY_CONTROLLER = "0x03";

    boolean hasNvidiaGpu() {
        try (Stream<Path> devices = Files.list(folder)) {
            for (Path device : devices.toList()) {
                if (Files.readString(device.resolve("vendor")).startsWith(NVIDIA)
                        && Files.readString(device.resolve("class")).startsWith(DISPLAY_CONTROLLER)) {
                    return true;
                }
            }
            return false;
        } catch (IOException e) {
            // Some containers and virtual machines have no such list.
            return false;
        }
    }
}
