package org.steelworks.ops.platform.machine;

/** Parses {@code /proc} files. */
public final class SystemStatsParser {
    private SystemStatsParser() {}

    /**
     * The CPU time of all cores since boot, in ticks.
     *
     * @param idle the idle and I/O wait part of {@code total}
     */
    public record Ticks(long total, long idle) {
        /** The CPU utilization since {@code before} as a fraction, or null if no time has elapsed. */
        public Double utilizationSince(Ticks before) {
            long elapsed = total - before.total;
            return elapsed <= 0 ? null : Math.max(0, 1.0 - (double) (idle - before.idle) / elapsed);
        }
    }

    /** Parses the first line of {@code /proc/stat}: user, nice, system, idle, iowait, irq, softirq, steal. */
    public static Ticks ticks(String stat) {
        String[] fields = stat.lines().findFirst().orElse("").trim().split("\\s+");
        long total = 0;
        for (int i = 1; i < Math.min(fields.length, 9); i++) {
            total += Long.parseLong(fields[i]);
        }
        return new Ticks(total, fields.length < 6 ? 0 : Long.parseLong(fields[4]) + Long.parseLong(fields[5]));
    }
}
