package org.steelworks.core.model;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * Finds the settings with which a run's GPUs would wait less for their host. Pure.
 *
 * @param canUseLora whether the run trains all weights of a pretrained model
 */
public record IdleAdvice(ParameterTable table, TrainSpec train, int replicas, boolean canUseLora) {
    private static final int MAX_BATCH_FACTOR = 1 << 10;

    /** Smaller gains are not worth a change. */
    private static final double MIN_GAIN = 0.95;

    /**
     * @param settings recipe overrides, each {@code key=value}
     * @param idleShare the fraction of a step in which the GPUs would then wait, or null if it is unknown
     */
    public record Change(List<String> settings, Double idleShare) {
        public String text() {
            return String.join(" ", settings) + (idleShare == null ? "" : " (" + percent(idleShare) + " %)");
        }
    }

    public static IdleAdvice of(RunSpec.Training run) {
        ModelSpec model = run.model().spec();
        return new IdleAdvice(
                ParameterTable.of(model),
                run.train(),
                run.cluster().replicas(),
                run.model().init() != null
                        && !model.hasLora()
                        && model.feedForward().isSwiGlu());
    }

    public static long percent(double share) {
        return Math.round(100 * share);
    }

    /**
     * Returns the changes that each help by themselves. Their effects are those of a {@link HostPlan}, scaled to the
     * given idle time.
     *
     * @param busySeconds the time of a step in which the busiest GPU computes
     * @param idleSeconds the rest of the step
     */
    public List<Change> changes(int workers, int workersOnMachine, double busySeconds, double idleSeconds) {
        HostPlan now = new HostPlan(table, train, workers, workersOnMachine, replicas, false);
        double microBatchSeconds = busySeconds / now.microBatches();
        double rate = HostPlan.bytesPerSecond(workersOnMachine);
        ToDoubleFunction<HostPlan> idle = plan ->
                idleSeconds * plan.idleSeconds(microBatchSeconds, rate) / now.idleSeconds(microBatchSeconds, rate);
        List<Change> changes = new ArrayList<>();
        if (train.reduceDtype() != TrainSpec.ReduceDtype.BF16) {
            TrainSpec narrow = train.withReduceDtype(TrainSpec.ReduceDtype.BF16);
            double seconds =
                    idle.applyAsDouble(new HostPlan(table, narrow, workers, workersOnMachine, replicas, false));
            changes.add(new Change(List.of("train.reduce_dtype=bf16"), seconds / (seconds + busySeconds)));
        }
        if (workers == workersOnMachine) {
            ToDoubleFunction<HostPlan> step =
                    plan -> idle.applyAsDouble(plan) + plan.microBatches() * microBatchSeconds;
            IntStream.range(1, workers)
                    .mapToObj(count -> new HostPlan(table, train, count, count, replicas, false))
                    .min(Comparator.comparingDouble(step))
                    .filter(plan -> step.applyAsDouble(plan) < MIN_GAIN * (busySeconds + idleSeconds))
                    .ifPresent(plan -> changes.add(new Change(
                            List.of("cluster.workers.max=" + plan.workers()),
                            idle.applyAsDouble(plan) / step.applyAsDouble(plan))));
        }
        halvingBatch(busySeconds, idleSeconds).ifPresent(changes::add);
        if (canUseLora) {
            changes.add(new Change(List.of("lora.rank=16"), null));
        }
        return changes;
    }

    /** A larger batch with the same leaves does not change the host's work. */
    private Optional<Change> halvingBatch(double busySeconds, double idleSeconds) {
        double target = idleSeconds / (idleSeconds + busySeconds) / 2;
        return IntStream.iterate(2, factor -> factor <= MAX_BATCH_FACTOR, factor -> 2 * factor)
                .filter(factor -> idleSeconds / (idleSeconds + factor * busySeconds) <= target)
                .mapToObj(factor -> new Change(
                        List.of(
                                "train.global_batch=" + (long) factor * train.globalBatch(),
                                "train.accumulate=" + (long) factor * train.accumulate()),
                        idleSeconds / (idleSeconds + factor * busySeconds)))
                .findFirst();
    }
}
