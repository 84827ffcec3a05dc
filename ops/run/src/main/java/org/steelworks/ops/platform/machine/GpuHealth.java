package org.steelworks.ops.platform.machine;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What NVML reports about a GPU's condition. A value is null if it is unsupported or could not be read.
 *
 * @param index the GPU's number in {@code nvidia-smi}
 * @param temperature degrees Celsius
 * @param throttling why the clocks are reduced now
 * @param eccCorrected corrected memory errors since the driver was loaded
 * @param eccUncorrected uncorrected memory errors since the driver was loaded
 * @param xids the Xid errors since the node started, by code
 * @param needsRecovery whether the driver asks for a reset, a reboot or a drain
 * @param problem why supported values are missing, or null
 */
public record GpuHealth(
        String uuid,
        Integer index,
        Integer temperature,
        List<Throttle> throttling,
        Long eccCorrected,
        Long eccUncorrected,
        List<Xid> xids,
        Boolean needsRecovery,
        String problem) {

    /** Programs cause these Xid errors, or the driver has handled them. Used only without the driver's own verdict. */
    private static final Set<Integer> HARMLESS_XIDS = Set.of(8, 13, 31, 43, 45, 63, 68, 92, 93, 94, 109, 121);

    /** A cause of reduced clocks. An idle GPU and configured clocks do not count. */
    public enum Throttle {
        POWER_CAP(0x4),
        HARDWARE(0x8),
        THERMAL(0x20 | 0x40),
        POWER_BRAKE(0x80);

        /** The bits of {@code nvmlClocksThrottleReasons}. */
        private final long bits;

        Throttle(long bits) {
            this.bits = bits;
        }

        static List<Throttle> of(long mask) {
            return Stream.of(values()).filter(cause -> (mask & cause.bits) != 0).toList();
        }

        public String key() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * The driver's error reports with one code.
     *
     * @param lastMs when the node read the newest one, in epoch milliseconds
     */
    public record Xid(int code, long count, long lastMs) {}

    /** A GPU of which no current value is known. */
    public static GpuHealth unreadable(String uuid, List<Xid> xids, String problem) {
        return new GpuHealth(uuid, null, null, null, null, null, xids, null, problem);
    }

    public boolean showsDamage() {
        return (eccUncorrected != null && eccUncorrected > 0)
                || (needsRecovery != null
                        ? needsRecovery
                        : xids != null && xids.stream().anyMatch(xid -> !HARMLESS_XIDS.contains(xid.code())));
    }
}
