package org.steelworks.core.schedule;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Decides on which kinds of device a job may run. A job that has a fingerprint stays on its own kind, unless the cluster
 * lacks that kind and the job may move.
 */
public record KindRule(Facts job, Capacity capacity) {
    /**
     * What is known about a job.
     *
     * @param unfit the kinds whose workers have all refused the job
     * @param needed how many workers it needs now, at least 1
     */
    public record Facts(JobId id, Needs needs, Binding binding, Set<DeviceKind> unfit, int needed) {}

    /** Whether a fingerprint ties a job to one kind. */
    public sealed interface Binding {}

    /** The scheduler knows no fingerprint of the job. */
    public record Unbound() implements Binding {}

    /** @param own the kind of the job's fingerprint */
    public record Bound(DeviceKind own, Move move) implements Binding {}

    /** Whether a job may leave its own kind. */
    public enum Move {
        NEVER,
        /** If the kind has no worker left, or the recipe names another model. */
        IF_GONE,
        /** Also if the kind has too few workers, because the user has asked for a new chapter. */
        IF_SHORT
    }

    /** Returns at least one kind. If none has enough workers, {@link #shortage} may say more. */
    public List<DeviceKind> options() {
        return job.binding() instanceof Bound bound ? optionsOfBoundJob(bound) : optionsOfUnboundJob();
    }

    /** Whether the job has another kind to try if the workers of this one refuse it. */
    public boolean hasAlternativeTo(DeviceKind current) {
        if (job.binding() instanceof Bound bound && bound.own().equals(current)) {
            return false;
        }
        return kindsThatRecipeAllows().contains(current)
                && kindsToStartOn().stream().anyMatch(kind -> !kind.equals(current) && !hasRefused(kind));
    }

    private List<DeviceKind> optionsOfUnboundJob() {
        List<DeviceKind> startable = kindsToStartOn();
        if (!startable.isEmpty()) {
            return preferring(startable, kind -> !kind.excludes(job.needs().likelyKind()));
        }
        List<DeviceKind> allowed = kindsThatRecipeAllows();
        return allowed.isEmpty() ? List.of(placeholderWithoutWorkers()) : allowed;
    }

    private List<DeviceKind> optionsOfBoundJob(Bound bound) {
        List<DeviceKind> destinations = mayLeave(bound) ? kindsToStartOn() : List.of();
        if (!destinations.isEmpty()) {
            return destinations;
        }
        return List.of(recipeRulesOut(bound.own()) ? placeholderWithoutWorkers() : bound.own());
    }

    private boolean mayLeave(Bound bound) {
        int usableWorkers = recipeRulesOut(bound.own()) ? 0 : capacity.workers(bound.own());
        return switch (bound.move()) {
            case NEVER -> false;
            case IF_GONE -> usableWorkers == 0;
            case IF_SHORT -> usableWorkers < job.needed();
        };
    }

    /** The kind for which a job waits if the cluster offers it none: the recipe's device and model. */
    private DeviceKind placeholderWithoutWorkers() {
        DeviceKind device = job.needs().anyKind();
        return job.needs().model() instanceof DeviceModel.Named model ? device.with(model.kindWithoutSlots()) : device;
    }

    // ---- the cluster's kinds

    /** The allowed kinds that have enough workers. Those that have refused the job count only if all have. */
    private List<DeviceKind> kindsToStartOn() {
        List<DeviceKind> largeEnough = kindsThatRecipeAllows().stream()
                .filter(kind -> capacity.workers(kind) >= job.needed())
                .toList();
        return preferring(largeEnough, kind -> !hasRefused(kind));
    }

    private boolean hasRefused(DeviceKind kind) {
        return job.unfit().contains(kind);
    }

    /** The kinds with the recipe's device and model. A full name does not stand for longer names, if a worker has it. */
    private List<DeviceKind> kindsThatRecipeAllows() {
        List<DeviceKind> pools =
                poolsWithRecipeDevice().stream().filter(this::hasRecipeModel).toList();
        return kindsOn(
                job.needs().model() instanceof DeviceModel.Named model
                        ? preferring(pools, pool -> model.isFullName(productName(pool)))
                        : pools);
    }

    /** The pools with a GPU for a job on GPUs, and all pools for a job on CPUs. */
    private List<DeviceKind> poolsWithRecipeDevice() {
        return capacity.poolsOf(job.needs().anyKind()).toList();
    }

    /** Whether the cluster has workers of a kind, but the recipe names another model than theirs. */
    private boolean recipeRulesOut(DeviceKind kind) {
        return capacity.workers(kind) > 0 && capacity.poolsOf(kind).noneMatch(this::hasRecipeModel);
    }

    private boolean hasRecipeModel(DeviceKind pool) {
        return job.needs().model().matches(productName(pool));
    }

    private String productName(DeviceKind pool) {
        return job.needs().gpu() ? pool.gpuName() : pool.cpuName();
    }

    private List<DeviceKind> kindsOn(List<DeviceKind> pools) {
        return pools.stream().map(this::kindOn).distinct().toList();
    }

    /** Returns the kind that the job would have on a slot. */
    private DeviceKind kindOn(DeviceKind pool) {
        if (job.binding() instanceof Bound bound) {
            return pool.only(bound.own().items().keySet());
        } else if (job.needs().gpu()) {
            return pool.gpu();
        }
        // Only some evaluations on CPUs depend on the model, and those report their kind.
        return job.needs().trains() || job.needs().model() instanceof DeviceModel.Named ? pool.cpu() : DeviceKind.ANY;
    }

    /** Returns the preferred kinds, or all of them if none is preferred. */
    private static List<DeviceKind> preferring(List<DeviceKind> kinds, Predicate<DeviceKind> isPreferred) {
        List<DeviceKind> preferred = kinds.stream().filter(isPreferred).toList();
        return preferred.isEmpty() ? kinds : preferred;
    }

    // ---- reasons

    /** Says why the job cannot run even on an idle cluster. Empty if it can, or if kinds are not the cause. */
    public Reason shortage() {
        int maxWorkers = options().stream().mapToInt(capacity::workers).max().orElseThrow();
        if (maxWorkers >= job.needed()
                || maxWorkers == capacity.workers(job.needs().anyKind())) {
            return Reason.NONE;
        }
        if (job.binding() instanceof Bound bound && !recipeRulesOut(bound.own())) {
            return ReasonCode.WAITS_FOR_KIND
                    .of(job.needed(), names().of(bound.own()), describeCluster())
                    .and(howToMove());
        }
        return job.needs().model() instanceof DeviceModel.Named model ? shortageOf(model) : kindsTooSmall();
    }

    /** The shortage of a job that has no kind of its own, or whose recipe rules that kind out. */
    private Reason shortageOf(DeviceModel.Named model) {
        if (kindsThatRecipeAllows().isEmpty()) {
            return ReasonCode.NO_SUCH_MODEL.of(model.text(), describeCluster());
        } else if (job.binding() instanceof Bound bound) {
            return ReasonCode.OTHER_MODEL
                    .of(names().of(bound.own()), model.text())
                    .and(howToMove());
        }
        return kindsTooSmall();
    }

    private Reason kindsTooSmall() {
        return ReasonCode.KINDS_TOO_SMALL.of(job.needed(), describeCluster());
    }

    /** Empty if no kind could take the job. */
    private Reason howToMove() {
        List<DeviceKind> destinations = kindsToStartOn();
        if (destinations.isEmpty()) {
            return Reason.NONE;
        }
        String names = names().anyOf(destinations);
        return job.needs().trains() ? ReasonCode.CHAPTER_MOVES.of(job.id(), names) : ReasonCode.SUBMIT_MOVES.of(names);
    }

    /** Names the kinds for which a queued job waits. Empty if it can use every worker. */
    public Reason restriction() {
        List<DeviceKind> options = options();
        boolean usesAll = poolsWithRecipeDevice().stream()
                .allMatch(pool -> options.stream().anyMatch(kind -> kind.includes(pool)));
        return usesAll ? Reason.NONE : ReasonCode.RUNS_ONLY_ON.of(names().anyOf(options));
    }

    private String describeCluster() {
        return names().withWorkers(kindsOn(poolsWithRecipeDevice()));
    }

    private KindNames names() {
        List<DeviceKind> compared = new ArrayList<>(poolsWithRecipeDevice());
        if (job.binding() instanceof Bound bound) {
            compared.add(bound.own());
        }
        return new KindNames(capacity, compared);
    }
}
