package org.steelworks.ops.run.recipe;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.gpu.kernel.Bfloat16Matmuls;
import org.steelworks.ops.platform.version.BuildsFile;

/**
 * The steps of a run that a release before the correction in {@link Bfloat16Matmuls} may have computed. Release 0.4.0
 * has the correction but no fingerprint item for it, so only the run's list of builds tells the two apart.
 *
 * @param lastStep the last such step that a checkpoint holds, or {@link Long#MAX_VALUE} if no later release has opened
 *     the run. The ledger may have more of them
 * @param certain false if the folder does not say which release computed them
 */
public record UncorrectedSteps(long lastStep, boolean certain) {
    private static final String EARLIER_VERSIONS = "0\\.[0-3]\\..*|0\\.4\\.0-SNAPSHOT";
    private static final String FAULT = "computed wrong bf16 gradients for this model on CPUs with avx512_bf16 but no"
            + " amx_bf16, because libtorch misread matrices with one column, as in LoRA of rank 1";

    /** Returns empty if only corrected releases have opened the run. Blocks on disk I/O. */
    public static Optional<UncorrectedSteps> of(Path run) throws IOException {
        List<BuildsFile.Build> builds = BuildsFile.read(run);
        for (int i = builds.size() - 1; i >= 0; i--) {
            if (builds.get(i).version().matches(EARLIER_VERSIONS)) {
                return Optional.of(new UncorrectedSteps(stepBefore(builds, i + 1), true));
            }
        }
        long unknownSteps = stepBefore(builds, 0);
        return unknownSteps == 0 ? Optional.empty() : Optional.of(new UncorrectedSteps(unknownSteps, false));
    }

    private static long stepBefore(List<BuildsFile.Build> builds, int index) {
        return index < builds.size() ? builds.get(index).afterStep() : Long.MAX_VALUE;
    }

    /**
     * Returns the steps if they explain why a replay differs from the ledger.
     *
     * @param base the step after which the replay began
     * @param recorded the fingerprint of the replayed chapter, if it is known
     */
    public static Optional<UncorrectedSteps> inReplay(
            Path run, long base, Optional<Fingerprint> recorded, Fingerprint local) throws IOException {
        return local.hasCorrection()
                        && recorded.filter(Fingerprint::hasCorrection).isEmpty()
                ? of(run).filter(steps -> base < steps.lastStep)
                : Optional.empty();
    }

    /** Says why a replay of these steps differs. */
    public String explanation() {
        return "releases before 0.4.0 " + FAULT + ". "
                + (certain
                        ? "Such a release computed these steps, so this one cannot repeat them, and no device is at fault"
                        : BuildsFile.FILE + " does not say which release computed these steps. If such a release did,"
                                + " this one cannot repeat them, and no device is at fault");
    }

    /** Returns the warning for a run that resumes in this chapter, or empty if the fault has not reached its weights. */
    public Optional<String> warning(Chapter chapter, ModelSpec model) {
        Fingerprint recorded = chapter.fingerprint();
        if (lastStep == 0
                || recorded == null
                || recorded.hasCorrection()
                || !Bfloat16Matmuls.needCorrection(ParameterTable.of(model), recorded.items())) {
            return Optional.empty();
        }
        // The steps before a chapter may come from another CPU.
        String consequence = certain && chapter.step() < lastStep
                ? "Such a release trained this run up to step " + lastStep + ". Train again in a new folder"
                : "If such a release trained this run on such a CPU before step " + (lastStep + 1)
                        + ", train again in a new folder";
        return Optional.of("releases before 0.4.0 " + FAULT + ". " + consequence
                + ". Further steps are computed correctly, in a new chapter");
    }
}
