package org.steelworks.ops.platform.machine;

import java.util.ArrayList;
import java.util.List;

/** Reads what Linux and the NVIDIA driver say of a machine in text. */
public final class MachineText {
    private MachineText() {}

    /**
     * Time of all cores since the start, in ticks.
     *
     * @param idle of {@code all}
     */
    public record Ticks(long all, long idle) {
        /** Share of the time between {@code before} and this that some program ran; null where no time went by. */
        public Double busySince(Ticks before) {
            long passed = all - before.all;
            return passed <= 0 ? null : Math.max(0, 1.0 - (double) (idle - before.idle) / passed);
        }
    }

    /** From the first line of {@code /proc/stat}: user, nice, system, idle, iowait, irq, softirq, steal. */
    public static Ticks ticks(String stat) {
        String[] fields = stat.lines().findFirst().orElse("").trim().split("\\s+");
        long all = 0;
        for (int i = 1; i < Math.min(fields.length, 9); i++) {
            all += Long.parseLong(fields[i]);
        }
        return new Ticks(all, fields.length < 6 ? 0 : Long.parseLong(fields[4]) + Long.parseLong(fields[5]));
    }

    /** Bytes of a line of {@code /proc/meminfo}, such as {@code MemAvailable}; 0 where there is none. */
    public static long memory(String meminfo, String name) {
        return meminfo.lines()
                .filter(line -> line.startsWith(name + ":"))
                .map(line -> Long.parseLong(line.replaceAll("[^0-9]", "")) << 10)
                .findFirst()
                .orElse(0L);
    }

    /** From {@code nvidia-smi} with index, utilization.gpu, memory.total and memory.used, as CSV without units. */
    public static List<NodeFigures.Device> devices(String csv) {
        List<NodeFigures.Device> devices = new ArrayList<>();
        for (String line : csv.lines().toList()) {
            String[] fields = line.split("\\s*,\\s*");
            if (fields.length == 4 && fields[0].matches("\\d+")) {
                devices.add(new NodeFigures.Device(
                        "cuda:" + fields[0],
                        number(fields[1]) / 100.0,
                        number(fields[2]) << 20,
                        number(fields[3]) << 20));
            }
        }
        return devices;
    }

    /** Some devices do not know some of their numbers and say {@code [N/A]}. */
    private static long number(String field) {
        return field.matches("\\d+") ? Long.parseLong(field) : 0;
    }
}
