package org.steelworks.ops.platform.machine;

import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import com.sun.jna.Pointer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.IntStream;
import org.steelworks.gpu.plan.GpuRoomRule;

/**
 * Reads one GPU through NVML, the management library in NVIDIA's driver. Constants and layouts follow {@code nvml.h}
 * for 64-bit little-endian machines. The library stays initialized until the process exits.
 *
 * <p>{@link #read} may hang inside the driver, and allows one caller at a time. {@link #unreadable} is thread-safe.
 */
final class NvmlDevice {
    private static final String LIBRARY = "libnvidia-ml.so.1";

    // Values of nvmlReturn_t.
    private static final int SUCCESS = 0;
    private static final int NOT_SUPPORTED = 3;
    private static final int NO_PERMISSION = 4;
    private static final int TIMEOUT = 10;
    private static final int FUNCTION_NOT_FOUND = 13;

    private static final int TEMPERATURE_GPU = 0;
    private static final int ECC_CORRECTED = 0;
    private static final int ECC_UNCORRECTED = 1;
    private static final int VOLATILE_ECC = 0;
    private static final long EVENT_XID = 0x8;
    private static final int UNKNOWN_XID = 999;
    private static final int FIELD_RECOVERY_ACTION = 230;
    /** The recovery actions "none" and "recover the IMEX domain", which leave the GPU usable. */
    private static final Set<Integer> NO_RECOVERY = Set.of(0, 5);

    private static final int UUID_BYTES = 96;
    /** The version and size of {@code nvmlMemory_v2_t}. */
    private static final long MEMORY_V2 = (2L << 24) | 40;
    /** A flood of errors must not prevent a reading. The remaining events wait for the next one. */
    private static final int MAX_EVENTS = 1_000;

    private static final int MAX_PROCESSES = 1_024;

    private final String name;
    private final String uuid;
    private final Map<Integer, GpuHealth.Xid> xids = new ConcurrentSkipListMap<>();
    private NativeLibrary library;
    private boolean initialized;
    /** The whole GPU. */
    private Pointer handle;
    /** The MIG instance, or the whole GPU. */
    private Pointer instance;

    private volatile Pointer events;
    private volatile long memoryTotal;
    /** The first failure of the current reading. */
    private String problem;

    NvmlDevice(String name, String uuid) {
        this.name = name;
        this.uuid = uuid;
    }

    NodeFigures.Device read(long nowMs) {
        problem = null;
        if (handle == null && !open()) {
            return unreadable(problem);
        }
        // First, because an Xid often explains why the next call hangs.
        readXids(nowMs);
        // nvmlUtilization_t: gpu, memory
        int[] utilization = new int[2];
        query("nvmlDeviceGetUtilizationRates", handle, utilization);
        // nvmlMemory_v2_t: version, total, reserved, free, used
        long[] memory = {MEMORY_V2, 0, 0, 0, 0};
        if (query("nvmlDeviceGetMemoryInfo_v2", instance, memory)) {
            memoryTotal = memory[1];
        }
        GpuHealth health = new GpuHealth(
                uuid,
                index(),
                temperature(),
                throttling(),
                eccErrors(ECC_CORRECTED),
                eccErrors(ECC_UNCORRECTED),
                xidsSoFar(),
                needsRecovery(),
                problem);
        return new NodeFigures.Device(name, utilization[0] / 100.0, memoryTotal, memory[4], health);
    }

    /** Returns who uses the GPU's memory, or empty if that cannot be read. May hang like {@link #read}. */
    Optional<GpuRoomRule> room(Set<Long> ownPids) {
        if (handle == null && !open()) {
            return Optional.empty();
        }
        // An own process may allocate or free memory between two calls.
        long ownBefore = bytesOf(ownPids);
        long[] memory = {MEMORY_V2, 0, 0, 0, 0};
        return query("nvmlDeviceGetMemoryInfo_v2", instance, memory)
                ? Optional.of(new GpuRoomRule(memory[1] - memory[2], memory[4], Math.max(ownBefore, bytesOf(ownPids))))
                : Optional.empty();
    }

    private long bytesOf(Set<Long> pids) {
        // nvmlProcessInfo_t: a 32-bit pid, usedGpuMemory (-1 if unknown), two 32-bit instance ids
        long[] processes = new long[3 * MAX_PROCESSES];
        int[] count = {MAX_PROCESSES};
        if (!query("nvmlDeviceGetComputeRunningProcesses_v3", instance, count, processes)) {
            return 0;
        }
        return IntStream.range(0, count[0])
                .filter(i -> pids.contains(Integer.toUnsignedLong((int) processes[3 * i])))
                .mapToLong(i -> Math.max(0, processes[3 * i + 1]))
                .sum();
    }

    /** Returns only the values that do not go stale. */
    NodeFigures.Device unreadable(String reason) {
        return new NodeFigures.Device(name, 0, memoryTotal, 0, GpuHealth.unreadable(uuid, xidsSoFar(), reason));
    }

    private boolean open() {
        try {
            library = NativeLibrary.getInstance(LIBRARY);
        } catch (UnsatisfiedLinkError e) {
            problem = LIBRARY
                    + " cannot be loaded; install it with NVIDIA's driver (a container needs the driver capability utility)";
            return false;
        }
        initialized = initialized || require("nvmlInit_v2");
        Pointer[] found = new Pointer[1];
        if (initialized && require("nvmlDeviceGetHandleByUUID", uuid, found)) {
            instance = found[0];
            if (!uuid.startsWith("MIG-") || require("nvmlDeviceGetDeviceHandleFromMigDeviceHandle", instance, found)) {
                handle = found[0];
            }
        }
        return handle != null;
    }

    /** Returns the UUIDs of the GPU's MIG instances that this process may use. May hang like {@link #read}. */
    List<String> migInstances() {
        List<String> uuids = new ArrayList<>();
        int[] count = new int[1];
        if (open() && query("nvmlDeviceGetMaxMigDeviceCount", handle, count)) {
            for (int i = 0; i < count[0]; i++) {
                Pointer[] found = new Pointer[1];
                byte[] text = new byte[UUID_BYTES];
                if (query("nvmlDeviceGetMigDeviceHandleByIndex", handle, i, found)
                        && query("nvmlDeviceGetUUID", found[0], text, text.length)) {
                    uuids.add(Native.toString(text));
                }
            }
        }
        return uuids;
    }

    /** Drivers before 565 lack the field. */
    private Boolean needsRecovery() {
        // nvmlFieldValue_t: fieldId, scopeId, two 64-bit times, valueType, nvmlReturn, 64-bit value
        int[] field = {FIELD_RECOVERY_ACTION, 0, 0, 0, 0, 0, 0, 0, 0, 0};
        boolean known = call("nvmlDeviceGetFieldValues", handle, 1, field) == SUCCESS && field[7] == SUCCESS;
        return known ? !NO_RECOVERY.contains(field[8]) : null;
    }

    private Integer index() {
        int[] index = new int[1];
        return query("nvmlDeviceGetIndex", handle, index) ? index[0] : null;
    }

    private Integer temperature() {
        int[] celsius = new int[1];
        return query("nvmlDeviceGetTemperature", handle, TEMPERATURE_GPU, celsius) ? celsius[0] : null;
    }

    private List<GpuHealth.Throttle> throttling() {
        long[] mask = new long[1];
        // Older drivers have only the second name, which is deprecated.
        boolean known = query("nvmlDeviceGetCurrentClocksEventReasons", handle, mask)
                || query("nvmlDeviceGetCurrentClocksThrottleReasons", handle, mask);
        return known ? GpuHealth.Throttle.of(mask[0]) : null;
    }

    private Long eccErrors(int type) {
        long[] count = new long[1];
        return query("nvmlDeviceGetTotalEccErrors", handle, type, VOLATILE_ECC, count) ? count[0] : null;
    }

    private void readXids(long nowMs) {
        if (events == null && !subscribe()) {
            return;
        }
        // nvmlEventData_t: device, eventType, eventData, two 32-bit instance ids
        long[] event = new long[4];
        for (int i = 0; i < MAX_EVENTS; i++) {
            int result = call("nvmlEventSetWait_v2", events, event, 0);
            if (result == TIMEOUT || !check("nvmlEventSetWait_v2", result)) {
                return;
            }
            if (event[1] == EVENT_XID) {
                xids.compute(
                        (int) Math.min(event[2], UNKNOWN_XID),
                        (code, before) -> new GpuHealth.Xid(code, before == null ? 1 : before.count() + 1, nowMs));
            }
        }
    }

    private boolean subscribe() {
        Pointer[] set = new Pointer[1];
        if (query("nvmlEventSetCreate", (Object) set)) {
            if (query("nvmlDeviceRegisterEvents", handle, EVENT_XID, set[0])) {
                events = set[0];
            } else {
                query("nvmlEventSetFree", set[0]);
            }
        }
        return events != null;
    }

    private List<GpuHealth.Xid> xidsSoFar() {
        return events == null ? null : List.copyOf(xids.values());
    }

    /** Calls a function that a healthy GPU or its driver may lack, and returns whether it succeeded. */
    private boolean query(String function, Object... arguments) {
        int result = call(function, arguments);
        return result != NOT_SUPPORTED
                && result != NO_PERMISSION
                && result != FUNCTION_NOT_FOUND
                && check(function, result);
    }

    private boolean require(String function, Object... arguments) {
        return check(function, call(function, arguments));
    }

    private boolean check(String function, int result) {
        if (result != SUCCESS && problem == null) {
            String text = library.getFunction("nvmlErrorString").invokeString(new Object[] {result}, false);
            problem = text + " (error " + result + " in " + function + "); check nvidia-smi and dmesg on the node";
        }
        return result == SUCCESS;
    }

    private int call(String function, Object... arguments) {
        try {
            return library.getFunction(function).invokeInt(arguments);
        } catch (UnsatisfiedLinkError e) {
            return FUNCTION_NOT_FOUND;
        }
    }
}
