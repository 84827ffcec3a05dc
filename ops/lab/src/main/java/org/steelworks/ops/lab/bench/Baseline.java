package org.steelworks.ops.lab.bench;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.steelworks.ops.platform.machine.WorkerJvm;

/** The PyTorch configuration that a benchmark compares against. */
public enum Baseline {
    /** Eager PyTorch with scaled dot product attention and default settings. */
    EAGER("eager", false, false),
    /** Eager PyTorch with the allocator settings of Steelworks' workers. */
    EAGER_MALLOC("eager-malloc", false, true),
    /** Each layer compiled, with default settings. */
    COMPILE("compile", true, false),
    /** Each layer compiled, with our allocator settings. */
    COMPILE_MALLOC("compile-malloc", true, true);

    private final String key;
    private final boolean compiled;
    private final boolean tunedAllocator;

    Baseline(String key, boolean compiled, boolean tunedAllocator) {
        this.key = key;
        this.compiled = compiled;
        this.tunedAllocator = tunedAllocator;
    }

    /** Name on the command line and in results. */
    public String key() {
        return key;
    }

    /** Looks up a baseline by its key. */
    public static Baseline of(String key) {
        return Arrays.stream(values())
                .filter(baseline -> baseline.key.equals(key))
                .findAny()
                .orElseThrow(() -> new IllegalArgumentException("--against " + key + ": the known baselines are "
                        + Arrays.stream(values()).map(Baseline::key).collect(Collectors.joining(", "))));
    }

    List<String> arguments() {
        return compiled ? List.of("--compile") : List.of();
    }

    Map<String, String> environment() {
        return tunedAllocator ? WorkerJvm.mallocEnvironment() : Map.of();
    }
}
