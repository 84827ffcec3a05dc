package org.steelworks.ops.run.files;

import java.time.Clock;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.id.WorkerId;
import org.steelworks.ops.platform.machine.GpuReadings;

/** What a run's metrics and events say about the generation that trains. Confined to the {@link RunIoThread}. */
final class CurrentGeneration {
    private final Clock clock;
    private volatile @Nullable GpuReadings gpus;
    private List<WorkerId> members = List.of();
    private long beganMs;
    private long number;
    private double peakFlops = Double.NaN;

    CurrentGeneration(Clock clock) {
        this.clock = clock;
    }

    /** Thread-safe. Only a run that trains on GPUs has readings. */
    void recordLoadFrom(GpuReadings readings) {
        gpus = readings;
    }

    void begin(GenerationPlan plan, double peak) {
        members = plan.generation().members().stream().map(Member::worker).toList();
        beganMs = clock.millis();
        number = plan.generation().number();
        peakFlops = peak;
    }

    /** Returns 0 before the first generation. */
    long number() {
        return number;
    }

    /** Adds the generation's values to steps. A step's duration was measured by the member that reported it. */
    List<RecordFiles.PendingStep> describe(List<StableStep> steps) {
        GpuReadings.Load load = gpus == null ? GpuReadings.Load.UNKNOWN : gpus.of(members, beganMs, clock.millis());
        return steps.stream()
                .map(step -> new RecordFiles.PendingStep(step, Math.max(1, members.size()), number, peakFlops, load))
                .toList();
    }
}
