package org.steelworks.gpu.worker;

import java.util.Arrays;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.example.PromptSample;
import org.steelworks.core.generation.LeafEffort;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.gpu.kernel.DeviceProgress;

/** Measures the {@link LeafEffort} of one step, from its creation on. Device thread only. */
final class EffortMeter {
    private final DeviceProgress progress;
    private final int sampleLength;
    private final boolean hasPrompts;
    private final long startNs = System.nanoTime();
    private final long callsBefore;
    private long leaves;
    private long tokens;
    private long squaredLengths;
    private long targets;

    EffortMeter(DeviceProgress progress, RunSetup setup) {
        this.progress = progress;
        this.sampleLength = setup.sampleLength();
        this.hasPrompts = setup.traits().kind().readsPromptsOnly();
        this.callsBefore = progress.completedUnits();
    }

    /** Counts a leaf that is about to be computed, and returns its tokens. */
    int[] count(int[] leafTokens) {
        leaves++;
        for (int from = 0; from < leafTokens.length; from += sampleLength) {
            int[] sample = Arrays.copyOfRange(leafTokens, from, from + sampleLength);
            long length = 0;
            for (int token : hasPrompts ? PromptSample.prompt(sample) : sample) {
                length += MarkedToken.isPadding(token) ? 0 : 1;
                targets += MarkedToken.isTarget(token) ? 1 : 0;
            }
            tokens += length;
            squaredLengths += length * length;
        }
        return leafTokens;
    }

    LeafEffort finish(long waitedNs) {
        return new LeafEffort(
                System.nanoTime() - startNs - waitedNs,
                leaves,
                tokens,
                squaredLengths,
                targets,
                progress.completedUnits() - callsBefore);
    }
}
