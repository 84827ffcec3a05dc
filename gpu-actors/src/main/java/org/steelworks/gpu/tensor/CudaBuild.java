package org.steelworks.gpu.tensor;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The builds of PyTorch 2.7.1 that {@code steel gpu install} offers, in the order of preference. Pure. */
public enum CudaBuild {
    /** The build on PyPI. Runs keep their bits only with the build that they began with, so it comes first. */
    CU126("12.6", 50, 90),
    /** The build for Blackwell. Its code for 12.0 includes PTX, which the driver compiles for later cards. */
    CU128("12.8", 75, Integer.MAX_VALUE);

    private final String cudaVersion;
    private final int minCapability;
    private final int maxCapability;

    CudaBuild(String cudaVersion, int minCapability, int maxCapability) {
        this.cudaVersion = cudaVersion;
        this.minCapability = minCapability;
        this.maxCapability = maxCapability;
    }

    /** The CUDA version, such as {@code 12.6}. */
    public String cudaVersion() {
        return cudaVersion;
    }

    /** The name that PyTorch gives the build, such as {@code cu126}. */
    public String tag() {
        return name().toLowerCase(Locale.ROOT);
    }

    /**
     * Returns the builds that run on a card, the preferred one first.
     *
     * @param capability 80 for 8.0
     */
    public static List<CudaBuild> supporting(int capability) {
        return Stream.of(values())
                .filter(build -> capability >= build.minCapability && capability <= build.maxCapability)
                .toList();
    }
}
