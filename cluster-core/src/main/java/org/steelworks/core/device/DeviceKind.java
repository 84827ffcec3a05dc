package org.steelworks.core.device;

import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The items of a fingerprint that name hardware. A slot's kind has all of them. A job's kind has those on which its
 * results depend, so one job's kind may include slots of several kinds.
 */
public record DeviceKind(Map<String, String> items) {
    /** The CPU's name for users. Only a slot's kind has it. */
    public static final String CPU_NAME = "cpu.name";

    private static final String DEVICE = "device";
    private static final String GPU_NAME = "cuda.device";
    private static final String MULTIPROCESSORS = "cuda.multiprocessors";
    private static final Set<String> GPU_KEYS = Set.of(DEVICE, GPU_NAME, MULTIPROCESSORS);
    private static final Set<String> CPU_KEYS = Set.of("cpu.vendor", "cpu.family", "cpu.model", "cpu.vector");

    public static final DeviceKind ANY = new DeviceKind(Map.of());
    public static final DeviceKind ANY_GPU = new DeviceKind(Map.of(DEVICE, "cuda"));

    public DeviceKind {
        items = Collections.unmodifiableMap(new TreeMap<>(items));
    }

    /** Returns the kind that a fingerprint with these items needs. */
    public static DeviceKind of(Map<String, String> fingerprint) {
        DeviceKind all = new DeviceKind(fingerprint);
        return fingerprint.containsKey(GPU_NAME) ? all.cpu().with(all.gpu()).with(ANY_GPU) : all.cpu();
    }

    public static DeviceKind ofGpu(String name, int multiprocessors) {
        return of(Map.of(GPU_NAME, name, MULTIPROCESSORS, Integer.toString(multiprocessors)));
    }

    public DeviceKind with(DeviceKind other) {
        Map<String, String> both = new HashMap<>(items);
        both.putAll(other.items);
        return new DeviceKind(both);
    }

    public DeviceKind cpu() {
        return only(CPU_KEYS);
    }

    public DeviceKind gpu() {
        return only(GPU_KEYS);
    }

    public DeviceKind only(Set<String> keys) {
        Map<String, String> kept = new HashMap<>(items);
        kept.keySet().retainAll(keys);
        return new DeviceKind(kept);
    }

    public boolean hasGpu() {
        return items.containsKey(DEVICE);
    }

    /** Whether a job of this kind can use a slot. */
    public boolean includes(DeviceKind slot) {
        return slot.items.entrySet().containsAll(items.entrySet());
    }

    /** Whether no slot can belong to both kinds. */
    public boolean excludes(DeviceKind other) {
        return items.entrySet().stream()
                .anyMatch(item -> !item.getValue().equals(other.items.getOrDefault(item.getKey(), item.getValue())));
    }

    public String gpuName() {
        return items.getOrDefault(GPU_NAME, "GPU");
    }

    /** Also tells apart GPUs that have one name. */
    public String longGpuName() {
        return gpuName() + " (" + items.get(MULTIPROCESSORS) + " SMs)";
    }

    /** A fingerprint has only the CPU's numbers. */
    public String cpuName() {
        return items.getOrDefault(
                CPU_NAME,
                "CPU " + items.get("cpu.vendor") + " " + items.get("cpu.family") + "/" + items.get("cpu.model"));
    }
}
