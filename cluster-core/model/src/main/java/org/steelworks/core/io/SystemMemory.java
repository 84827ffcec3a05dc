package org.steelworks.core.io;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The memory that this process may use: the machine's, capped by its cgroup and all parent cgroups. Both values are 0
 * if Linux does not report them.
 *
 * @param total bytes
 * @param available bytes that are free or reclaimable
 */
public record SystemMemory(long total, long available) {
    /** The file names of one cgroup version. */
    private record Layout(String mount, String limit, String usage, String statPrefix) {}

    private static final Layout V1 =
            new Layout("sys/fs/cgroup/memory", "memory.limit_in_bytes", "memory.usage_in_bytes", "total_");
    private static final Layout V2 = new Layout("sys/fs/cgroup", "memory.max", "memory.current", "");

    public static SystemMemory read() {
        return read(Path.of("/"));
    }

    /** Reads {@code proc} and {@code sys} below {@code root}. */
    static SystemMemory read(Path root) {
        String meminfo = text(root.resolve("proc/meminfo"));
        SystemMemory memory = new SystemMemory(procEntry(meminfo, "MemTotal"), procEntry(meminfo, "MemAvailable"));
        for (String line : text(root.resolve("proc/self/cgroup")).lines().toList()) {
            // hierarchy, controllers (none in version 2), path
            String[] fields = line.split(":", 3);
            if (fields.length == 3
                    && (fields[1].isEmpty() || List.of(fields[1].split(",")).contains("memory"))) {
                Layout layout = fields[1].isEmpty() ? V2 : V1;
                Path mount = root.resolve(layout.mount());
                for (Path cgroup = Path.of(mount + fields[2]); cgroup.startsWith(mount); cgroup = cgroup.getParent()) {
                    memory = memory.cappedBy(cgroup, layout);
                }
            }
        }
        return memory;
    }

    /** The bytes that this process may use. Never 0. */
    public static long limit() {
        return limit(Path.of("/"));
    }

    /** Some JVMs miss a parent cgroup's limit, but the JVM also finds cgroups that are mounted elsewhere. */
    static long limit(Path root) {
        long ofJvm =
                ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
        long total = read(root).total();
        return total == 0 ? ofJvm : Math.min(total, ofJvm);
    }

    /**
     * Returns an entry of {@code /proc/meminfo}, such as {@code MemAvailable}, in bytes. Returns 0 if it is missing.
     */
    public static long procEntry(String meminfo, String name) {
        return meminfo.lines()
                .filter(line -> line.startsWith(name + ":"))
                .map(line -> Long.parseLong(line.replaceAll("[^0-9]", "")) << 10)
                .findFirst()
                .orElse(0L);
    }

    private SystemMemory cappedBy(Path cgroup, Layout layout) {
        long limit = number(text(cgroup.resolve(layout.limit())));
        if (limit == 0) {
            return this;
        }
        // usage includes cached files, which the kernel drops before it kills a process
        String stat = text(cgroup.resolve("memory.stat"));
        long cached =
                entry(stat, layout.statPrefix() + "active_file") + entry(stat, layout.statPrefix() + "inactive_file");
        long used = Math.max(0, number(text(cgroup.resolve(layout.usage()))) - cached);
        return new SystemMemory(Math.min(total, limit), Math.min(available, Math.max(0, limit - used)));
    }

    private static long entry(String stat, String name) {
        return stat.lines()
                .filter(line -> line.startsWith(name + " "))
                .mapToLong(line -> number(line.substring(name.length())))
                .sum();
    }

    /** 0 for a missing value and for those that mean no limit: {@code max}, or a number near 2^63. */
    private static long number(String text) {
        String digits = text.strip();
        return digits.matches("[0-9]{1,18}") ? Long.parseLong(digits) : 0;
    }

    private static String text(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            return "";
        }
    }
}
