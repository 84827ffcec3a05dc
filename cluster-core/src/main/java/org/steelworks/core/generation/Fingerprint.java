package org.steelworks.core.generation;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.spec.TrainSpec;

/**
 * Everything besides recipe and data that affects a run's exact results: library build, device type, threads, kernels,
 * precision and micro-batch shape. All workers of a run have equal fingerprints.
 *
 * @param items names and values, sorted by name
 */
public record Fingerprint(Map<String, String> items) {
    /** The item that says which set of kernels a GPU run uses. */
    public static final String KERNEL_SET = "kernels.set";

    /** The item of a run that moves the probability of its teacher's end tokens. */
    public static final String MOVED_ENDS = "kernels.distill_ends";

    /**
     * The item of a CPU run whose bf16 gradients are right only because single columns are upcast. Release 0.4.0 did
     * that without recording it, so a stored fingerprint without the item accepts one that has it.
     */
    public static final String CORRECTION = "bf16.single_columns";

    /** The item of a CPU run that upcasts all bf16 matmuls, because the CPU's own failed the self-test. */
    public static final String FAILED_MATMULS = "bf16.failed_matmuls";

    public Fingerprint {
        items = java.util.Collections.unmodifiableMap(new TreeMap<>(items));
    }

    /** The kernels that computed the run. A fingerprint that names none is that of the stock kernels. */
    public TrainSpec.Kernels kernelSet() {
        return TrainSpec.Kernels.FUSED.key().equals(items.get(KERNEL_SET))
                ? TrainSpec.Kernels.FUSED
                : TrainSpec.Kernels.STOCK;
    }

    /** Whether the fingerprint has the item {@link #CORRECTION}. */
    public boolean hasCorrection() {
        return items.containsKey(CORRECTION);
    }

    /** Describes the first item that keeps {@code other} from continuing this fingerprint's steps, if there is one. */
    public Optional<String> describeFirstDifference(Fingerprint other) {
        return mismatch(other).map(Reason::english);
    }

    /** Like {@link #describeFirstDifference}, but returns a structured reason. */
    public Optional<Reason> mismatch(Fingerprint other) {
        // The correction follows from the CPU and the precision, so a difference in those says more.
        return differingKeys(other)
                .filter(name -> !name.equals(CORRECTION)
                        || (hasCorrection() && differingKeys(other).count() == 1))
                .findFirst()
                .map(name -> ReasonCode.FINGERPRINT_DIFFERS.of(name, other.item(name), item(name)));
    }

    /** Describes every item that differs, such as {@code threads was 1, now 2}. */
    public List<String> describeDifferences(Fingerprint other) {
        return differingKeys(other)
                .map(name -> name + " was " + describe(item(name)) + ", now " + describe(other.item(name)))
                .toList();
    }

    /**
     * Returns a copy with a different numerics version ({@link Arithmetic}). Valid only if no other item depends on
     * that version.
     */
    public Fingerprint with(Arithmetic arithmetic) {
        Map<String, String> changed = new TreeMap<>(items);
        arithmetic.recordIn(changed);
        return new Fingerprint(changed);
    }

    private String item(String name) {
        return name.equals(Arithmetic.FINGERPRINT_KEY)
                ? items.getOrDefault(name, Arithmetic.V1.number())
                : items.get(name);
    }

    private Stream<String> differingKeys(Fingerprint other) {
        return Stream.concat(items.keySet().stream(), other.items.keySet().stream())
                .distinct()
                .sorted()
                .filter(name -> !Objects.equals(items.get(name), other.items.get(name)));
    }

    private static String describe(String value) {
        return value == null ? "not known" : value.isEmpty() ? "not set" : value;
    }
}
