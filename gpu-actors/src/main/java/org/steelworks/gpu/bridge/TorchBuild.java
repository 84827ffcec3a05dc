package org.steelworks.gpu.bridge;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A build of PyTorch, and the rules for where it can run. Pure.
 *
 * @param version such as {@code 2.11.0+cu130}
 * @param commit the commit of PyTorch's source
 * @param cuda such as {@code 13.0}, or empty in a build without CUDA
 * @param architectures its machine code and PTX, such as {@code sm_90} and {@code compute_120}. Empty if unknown.
 */
public record TorchBuild(String version, String commit, String cuda, List<String> architectures) {
    public static final String OLDEST_RELEASE = "2.11";

    /** The oldest driver for each supported major version of CUDA. It also runs the later minor versions. */
    private static final Map<Integer, Integer> OLDEST_DRIVERS = Map.of(12, 525, 13, 580);

    private static final Pattern ARCHITECTURE = Pattern.compile("(sm|compute)_(\\d+)(a?)f?");

    /** Such as {@code PyTorch 2.11.0 for CUDA 13.0}. */
    public String name() {
        return "PyTorch " + release() + (cuda.isEmpty() ? "" : " for CUDA " + cuda);
    }

    /** The version without its local part. */
    public String release() {
        return version.split("\\+", 2)[0];
    }

    /** The number in the names of NVIDIA's libraries. */
    public int cudaMajor() {
        return numbers(cuda)[0];
    }

    /** Why Steelworks cannot use this build on any machine, as a predicate such as "is older than 2.11". */
    public Optional<String> whyUnsupported() {
        if (Arrays.compare(numbers(version), numbers(OLDEST_RELEASE)) < 0) {
            return Optional.of("is older than " + OLDEST_RELEASE);
        }
        if (cuda.isEmpty()) {
            return Optional.of("was built without CUDA");
        }
        return OLDEST_DRIVERS.containsKey(cudaMajor()) ? Optional.empty() : Optional.of("is not for CUDA 12 or 13");
    }

    /**
     * Why this supported build cannot compute on a GPU, and what to do.
     *
     * @param capability 80 for 8.0
     * @param driverCuda the newest CUDA version that the driver supports, such as {@code 12.8}
     */
    public Optional<String> whyNotOn(String card, int capability, String driverCuda) {
        int driverMajor = numbers(driverCuda)[0];
        if (driverMajor < cudaMajor()) {
            return Optional.of("the driver supports only CUDA " + driverCuda + ", which is too old for " + name()
                    + "; install NVIDIA's driver " + OLDEST_DRIVERS.get(cudaMajor()) + " or newer"
                    + (OLDEST_DRIVERS.containsKey(driverMajor) ? ", or " + otherBuild("CUDA " + driverMajor) : ""));
        }
        if (!architectures.isEmpty() && architectures.stream().noneMatch(code -> runsOn(code, capability))) {
            return Optional.of(name() + " has no code for " + card + ", whose compute capability is " + capability / 10
                    + "." + capability % 10 + "; " + otherBuild("that card"));
        }
        return Optional.empty();
    }

    private static String otherBuild(String target) {
        return "install a PyTorch for " + target + " and run steel gpu install --python PATH";
    }

    /** Machine code runs on later cards of its major version, and PTX on all later cards. The suffix "a" forbids both. */
    private static boolean runsOn(String architecture, int capability) {
        Matcher code = ARCHITECTURE.matcher(architecture);
        if (!code.matches()) {
            return false;
        }
        int target = Integer.parseInt(code.group(2));
        boolean reachesCard = code.group(1).equals("compute") || target / 10 == capability / 10;
        return target == capability
                || (target < capability && reachesCard && code.group(3).isEmpty());
    }

    /** The major and the minor version. */
    private static int[] numbers(String version) {
        return Pattern.compile("\\d{1,9}")
                .matcher(version + ".0.0")
                .results()
                .limit(2)
                .map(MatchResult::group)
                .mapToInt(Integer::parseInt)
                .toArray();
    }
}
