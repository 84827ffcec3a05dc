package org.steelworks.ops.platform.machine;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.LoggerFactory;

/**
 * Chooses the CPUs to which a GPU's worker is bound: those of the socket that the GPU is attached to. The worker's
 * optimizer state is then in that socket's memory.
 *
 * @param root the folder that has {@code proc} and {@code sys}
 */
public record SocketBinding(Path root) {
    /** The environment variable that turns the binding off. */
    public static final String VARIABLE = "STEEL_GPU_BINDING";

    private static final Path TASKSET = Path.of("/usr/bin/taskset");
    private static final Pattern ALLOWED = Pattern.compile("(?m)^Cpus_allowed_list:\\s*(\\S+)");

    /** Returns the words that precede a slot's command. They are empty if its worker is not bound. */
    public static List<String> commandPrefix(CudaDevices devices, int slot, int slots, int threads) {
        if (slots < 2 || "off".equals(System.getenv(VARIABLE)) || !Files.isExecutable(TASKSET)) {
            return List.of();
        }
        return new SocketBinding(Path.of("/"))
                .cpus(devices.addresses(), slot, slots, threads)
                .map(cpus -> List.of(TASKSET.toString(), "-c", cpus))
                .orElse(List.of());
    }

    /**
     * Returns a slot's CPUs, as a list for {@code taskset}. Workers are bound only if they use several sockets, because
     * they would otherwise lose the bandwidth of the others. Each socket also needs a CPU for each of its threads.
     *
     * @param addresses the PCI address of each device, or none if one is unknown
     */
    Optional<String> cpus(List<String> addresses, int slot, int slots, int threads) {
        if (addresses.isEmpty()) {
            return Optional.empty();
        }
        try {
            List<BitSet> sockets = new ArrayList<>();
            for (int each = 0; each < slots; each++) {
                sockets.add(socketOf(addresses.get(each % addresses.size())));
            }
            boolean binds = sockets.stream().distinct().count() > 1
                    && sockets.stream()
                            .allMatch(cpus -> cpus.cardinality() >= threads * Collections.frequency(sockets, cpus));
            return binds
                    ? Optional.of(sockets.get(slot).stream()
                            .mapToObj(Integer::toString)
                            .collect(Collectors.joining(",")))
                    : Optional.empty();
        } catch (IOException | NumberFormatException e) {
            LoggerFactory.getLogger(SocketBinding.class)
                    .info("workers are not bound to their GPUs' sockets, which are unknown: {}", e.toString());
            return Optional.empty();
        }
    }

    /** Returns the CPUs of a device's socket that this process may use. */
    private BitSet socketOf(String address) throws IOException {
        BitSet near = parse(Files.readString(root.resolve("sys/bus/pci/devices/" + address + "/local_cpulist")));
        BitSet socket = parse(Files.readString(
                root.resolve("sys/devices/system/cpu/cpu" + near.nextSetBit(0) + "/topology/core_siblings_list")));
        // Firmware that does not know the socket calls all CPUs near.
        socket.or(near);
        Matcher allowed = ALLOWED.matcher(Files.readString(root.resolve("proc/self/status")));
        if (allowed.find()) {
            socket.and(parse(allowed.group(1)));
        }
        return socket;
    }

    /** Parses a list such as {@code 0-15,32-47}. */
    private static BitSet parse(String list) {
        BitSet cpus = new BitSet();
        for (String range : list.strip().split(",", -1)) {
            String[] ends = range.split("-", 2);
            cpus.set(Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1]) + 1);
        }
        return cpus;
    }
}
