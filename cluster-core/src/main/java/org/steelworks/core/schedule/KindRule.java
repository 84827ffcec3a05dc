package org.steelworks.core.schedule;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
     * @param own the kind of its fingerprint, or null if the scheduler knows none
     * @param unfit the kinds whose workers have all refused the job
     * @param needed how many workers it needs now, at least 1
     */
    public record Facts(JobId id, Needs needs, DeviceKind own, Set<DeviceKind> unfit, int needed, Move move) {}

    /** Whether a job may leave its own kind. */
    public enum Move {
        NEVER,
        /** If the kind has no worker left. */
        IF_GONE,
        /** Also if the kind has too few workers, because the user has asked for a new chapter. */
        IF_SHORT
    }

    /** Returns at least one kind. If none has enough workers, {@link #shortage} may say more. */
    public List<DeviceKind> options() {
        DeviceKind own = job.own();
        List<DeviceKind> usable = usable();
        if (own != null) {
            boolean moves = job.move() != Move.NEVER
                    && (hasOtherModel() || capacity.workers(own) < (job.move() == Move.IF_SHORT ? job.needed() : 1));
            return moves && !usable.isEmpty() ? usable : List.of(hasOtherModel() ? nowhere() : own);
        } else if (usable.isEmpty()) {
            List<DeviceKind> named = named();
            return !named.isEmpty() ? named : List.of(job.needs().model().isEmpty() ? base() : nowhere());
        }
        return narrow(usable, kind -> !kind.excludes(job.needs().likelyKind()));
    }

    /** Whether the job has another kind to try if the workers of this one refuse it. */
    public boolean hasAlternativeTo(DeviceKind current) {
        return named().contains(current)
                && !current.equals(job.own())
                && usable().stream()
                        .anyMatch(kind -> !kind.equals(current) && !job.unfit().contains(kind));
    }

    private DeviceKind base() {
        return job.needs().anyKind();
    }

    /** A kind that includes no slot. */
    private DeviceKind nowhere() {
        return base().with(new DeviceKind(Map.of(Needs.MODEL_KEY, job.needs().model())));
    }

    private List<DeviceKind> usable() {
        return narrow(
                named().stream()
                        .filter(kind -> capacity.workers(kind) >= job.needed())
                        .toList(),
                kind -> !job.unfit().contains(kind));
    }

    /** Applies a filter, unless that would leave nothing. */
    private static List<DeviceKind> narrow(List<DeviceKind> kinds, Predicate<DeviceKind> filter) {
        return kinds.stream().anyMatch(filter) ? kinds.stream().filter(filter).toList() : kinds;
    }

    /** The kinds that the recipe allows. A full name does not stand for longer names, if a worker has it. */
    private List<DeviceKind> named() {
        List<DeviceKind> pools = capacity.poolsOf(base()).filter(this::hasModel).toList();
        return narrow(pools, pool -> words(modelOf(pool))
                        .equals(words(job.needs().model())))
                .stream()
                .map(this::kindOn)
                .distinct()
                .toList();
    }

    /** Returns the kind that the job would have on a slot. */
    private DeviceKind kindOn(DeviceKind pool) {
        if (job.own() != null) {
            return pool.only(job.own().items().keySet());
        } else if (job.needs().gpu()) {
            return pool.gpu();
        }
        // Only some evaluations on CPUs depend on the model, and those report their kind.
        return job.needs().trains() || !job.needs().model().isEmpty() ? pool.cpu() : DeviceKind.ANY;
    }

    private String modelOf(DeviceKind pool) {
        return job.needs().gpu() ? pool.gpuName() : pool.cpuName();
    }

    /** Compares whole words, because an A10 is not an A100. */
    private boolean hasModel(DeviceKind pool) {
        return words(modelOf(pool)).containsAll(words(job.needs().model()));
    }

    private static List<String> words(String name) {
        return Stream.of(name.toLowerCase(Locale.ROOT).split("[^\\p{L}\\p{N}]+"))
                .filter(word -> !word.isEmpty())
                .toList();
    }

    /** Whether the recipe names another model than the job's own. */
    private boolean hasOtherModel() {
        return capacity.workers(job.own()) > 0 && capacity.poolsOf(job.own()).noneMatch(this::hasModel);
    }

    // ---- reasons

    /** Says why the job cannot run even on an idle cluster. Empty if it can, or if kinds are not the cause. */
    public Reason shortage() {
        int most = options().stream().mapToInt(capacity::workers).max().orElseThrow();
        if (most >= job.needed() || most == capacity.workers(base())) {
            return Reason.NONE;
        }
        String cluster = capacity.poolsOf(base())
                .map(this::kindOn)
                .distinct()
                .map(kind -> capacity.workers(kind) + " × " + name(kind))
                .collect(Collectors.joining(", "));
        if (named().isEmpty() && (job.own() == null || hasOtherModel())) {
            return ReasonCode.NO_SUCH_MODEL.of(job.needs().model(), cluster);
        } else if (job.own() == null) {
            return ReasonCode.KINDS_TOO_SMALL.of(job.needed(), cluster);
        }
        Reason reason = hasOtherModel()
                ? ReasonCode.OTHER_MODEL.of(name(job.own()), job.needs().model())
                : ReasonCode.WAITS_FOR_KIND.of(job.needed(), name(job.own()), cluster);
        if (usable().isEmpty()) {
            return reason;
        }
        return reason.and(
                job.needs().trains()
                        ? ReasonCode.CHAPTER_MOVES.of(job.id(), names(usable()))
                        : ReasonCode.SUBMIT_MOVES.of(names(usable())));
    }

    /** Names the kinds for which a queued job waits. Empty if it can use every worker. */
    public Reason restriction() {
        List<DeviceKind> options = options();
        boolean usesAll =
                capacity.poolsOf(base()).allMatch(pool -> options.stream().anyMatch(kind -> kind.includes(pool)));
        return usesAll ? Reason.NONE : ReasonCode.RUNS_ONLY_ON.of(names(options));
    }

    private String names(List<DeviceKind> kinds) {
        return kinds.stream().map(this::name).collect(Collectors.joining(" / "));
    }

    private String name(DeviceKind kind) {
        String cpu = capacity.poolsOf(kind.cpu())
                .map(DeviceKind::cpuName)
                .distinct()
                .reduce((first, second) -> first + " / " + second)
                .orElse(kind.cpuName());
        boolean ambiguous = Stream.concat(capacity.poolsOf(base()), Stream.ofNullable(job.own()))
                .anyMatch(other ->
                        other.gpuName().equals(kind.gpuName()) && other.gpu().excludes(kind));
        String gpu = ambiguous ? kind.longGpuName() : kind.gpuName();
        return !kind.hasGpu() ? cpu : kind.equals(kind.gpu()) ? gpu : gpu + " + " + cpu;
    }
}
