package org.steelworks.core.device;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Which devices computed which steps of a run. It grows with the changes of the run's members, and not with its steps.
 *
 * @param start null unless the run began with the weights of another run
 */
public record DeviceHistory(List<Work> work, @Nullable Start start) {
    public static final DeviceHistory EMPTY = new DeviceHistory(List.of(), null);

    /** Rollbacks keep a checkpoint for this many workers that left without an audit. */
    private static final int KEPT_DEPARTURES = 2;

    /** The work that led to step {@code step} of the run in the folder {@code run}, including its own start. */
    public record Start(String run, long step, List<Work> work) {
        public Start {
            work = List.copyOf(work);
        }
    }

    public DeviceHistory {
        work = List.copyOf(work);
    }

    private DeviceHistory with(Stream<Work> next) {
        return new DeviceHistory(next.toList(), start);
    }

    public DeviceHistory plus(Stream<Work> more) {
        return with(Stream.concat(work.stream(), more));
    }

    /**
     * Gives a worker's disputed steps the device and the times of its work, so that a finding can explain the dispute. A finding
     * explains nothing that precedes its device's clean audit.
     */
    public Work dated(Work disputed) {
        long from = disputed.from();
        for (Work each : work) {
            if (each.worker().equals(disputed.worker())
                    && (each.to() == null || Math.max(each.from(), each.to()) >= from)) {
                Long untilMs = each.state() == Trust.State.AUDITED ? Long.valueOf(each.sinceMs()) : each.untilMs();
                return each.covering(from, disputed.to(), each.sinceMs(), untilMs)
                        .in(disputed.state(), "");
            }
        }
        // Other devices have computed all steps of this worker again.
        long latestMs = work.stream().mapToLong(Work::sinceMs).max().orElse(0);
        return disputed.covering(from, disputed.to(), 0, latestMs);
    }

    private Stream<Work> inherited() {
        return start == null ? Stream.empty() : start.work().stream();
    }

    /** Whether this history has no trace of a generation, or of a later one. */
    public boolean lacks(long generation) {
        return work.stream().allMatch(each -> each.generation() < generation);
    }

    // ---- changes

    /** Forgets generation numbers above the journal's newest, because they come from another cluster. */
    public DeviceHistory inJournalWith(long generation) {
        return with(work.stream().map(each -> each.generation() > generation ? each.inGeneration(0) : each));
    }

    /**
     * Notes that only these devices compute the steps after {@code baseStep}.
     *
     * @param devices the members' devices, by worker
     * @param decidedIn the generation that decided the base step, or 0 if the members load it from a file. A generation that
     *     the run had given up may have trained on, so its members count as having computed the steps through the base
     */
    public DeviceHistory onGeneration(
            long generation, Map<String, String> devices, long baseStep, long decidedIn, long ledgerStep, long nowMs) {
        Map<String, String> joining = new TreeMap<>(devices);
        List<Work> next = new ArrayList<>();
        for (Work each : work) {
            Long to = each.to();
            if (each.untilMs() == null && each.from() <= baseStep + 1 && joining.remove(each.worker(), each.device())) {
                next.add(each.inGeneration(generation));
            } else if (to != null
                    && to < baseStep
                    && decidedIn > 0
                    && each.generation() >= decidedIn
                    && each.state() != Trust.State.AUDITED) {
                next.add(each.covering(each.from(), baseStep, each.sinceMs(), nowMs)
                        .withRecordedTo(each.recordedTo()));
            } else {
                next.add(each.replayedAfter(baseStep, ledgerStep, nowMs));
            }
        }
        joining.forEach((worker, device) -> next.add(
                new Work(worker, device, baseStep + 1, null, 0, nowMs, null, generation, Trust.State.UNCHECKED, "")));
        return with(next.stream());
    }

    /**
     * Dates the work that this history has in addition to an earlier one from the earlier one's latest time. Use it if
     * the work began at an unknown time, so that a finding that was lifted meanwhile still concerns it.
     */
    public DeviceHistory backdatedTo(DeviceHistory earlier) {
        long sinceMs = earlier.work.stream().mapToLong(Work::sinceMs).max().orElse(0);
        return with(work.stream()
                .map(each -> each.sinceMs() > sinceMs
                        ? each.covering(each.from(), each.to(), sinceMs, each.untilMs())
                        : each));
    }

    /** Notes that a replay has confirmed the ledger through {@code step}. */
    public DeviceHistory onConfirmed(long step) {
        return with(work.stream().map(each -> each.recordedTo() <= step ? each.withRecordedTo(0) : each));
    }

    /** Notes that the training devices have passed an audit. It vouches for all their unchecked steps through {@code step}. */
    public DeviceHistory onCleanAudit(long step, long nowMs) {
        Set<String> passed = work.stream()
                .filter(each -> each.untilMs() == null)
                .flatMap(each -> Stream.of(each.device(), each.worker()))
                .filter(name -> !name.isEmpty())
                .collect(Collectors.toSet());
        List<Work> next = new ArrayList<>();
        Map<String, Integer> lastAudited = new HashMap<>();
        for (Work each : work) {
            boolean vouched = each.state() == Trust.State.UNCHECKED
                    && passed.contains(each.device().isEmpty() ? each.worker() : each.device());
            Work ended = vouched ? each.endingAt(step, nowMs).in(Trust.State.AUDITED, "") : each;
            if (ended.affects(Long.MAX_VALUE)) {
                append(next, lastAudited, ended);
            }
            if (vouched && each.untilMs() == null) {
                next.add(each.covering(Math.max(each.from(), step + 1), null, nowMs, null));
            }
        }
        return with(next.stream());
    }

    /** Joins a device's audited work to its earlier one, if no step lies between them. */
    private static void append(List<Work> list, Map<String, Integer> lastAudited, Work added) {
        Integer index =
                added.state() == Trust.State.AUDITED ? lastAudited.putIfAbsent(added.worker(), list.size()) : null;
        Work last = index == null ? null : list.get(index);
        if (index != null
                && last != null
                && last.device().equals(added.device())
                && Objects.equals(last.to(), added.from() - 1)) {
            list.set(index, added.covering(last.from(), added.to(), last.sinceMs(), added.untilMs()));
        } else {
            if (index != null) {
                lastAudited.put(added.worker(), list.size());
            }
            list.add(added);
        }
    }

    /** Notes that no device trains any more. */
    public DeviceHistory onEnd(long step, long nowMs) {
        return with(work.stream().map(each -> each.to() == null ? each.endingAt(step, nowMs) : each));
    }

    /** Forgets the steps after {@code step}, which a new chapter has superseded. */
    public DeviceHistory onChapter(long step, long nowMs) {
        return with(work.stream().map(each -> each.endingAt(step, nowMs)).filter(each -> each.affects(step)));
    }

    /**
     * Marks the unchecked work that the findings concern. The mark stays after a finding is lifted. A finding about a party to
     * an inherited dispute clears the other parties.
     */
    public DeviceHistory withFindings(List<Finding> findings) {
        UnaryOperator<Work> judge = each -> each.state() != Trust.State.UNCHECKED
                ? each
                : findings.stream()
                        .filter(finding -> finding.doubts(each))
                        .findFirst()
                        .map(finding -> each.in(Trust.State.DOUBTFUL, finding.job()))
                        .orElse(each);
        boolean explained = inherited().filter(Work::isDisputed).anyMatch(each -> findings.stream()
                .anyMatch(finding -> finding.doubts(each)));
        return new DeviceHistory(
                work.stream().map(judge).toList(),
                start == null
                        ? null
                        : new Start(
                                start.run(),
                                start.step(),
                                inherited()
                                        .filter(each -> !(explained && each.isDisputed()))
                                        .map(judge)
                                        .toList()));
    }

    /** Returns the history of a run that starts from a step of this one, whose folder is {@code run}. */
    public DeviceHistory asStartOf(String run, long step, long nowMs) {
        List<Work> own = work.stream().map(each -> each.endingAt(step, nowMs)).toList();
        boolean disputed = own.stream().anyMatch(each -> each.isDisputed() && each.affects(step));
        List<Work> all = Stream.concat(
                        inherited(), own.stream().filter(each -> each.affects(step) || (disputed && each.isDisputed())))
                .toList();
        boolean unknown = all.isEmpty() && step > 0;
        return new DeviceHistory(
                List.of(),
                new Start(run, step, unknown ? List.of(Work.undated("", 1, step, Trust.State.UNCHECKED)) : all));
    }

    // ---- the state of a step

    /**
     * Returns the state of the weights after a step. They depend on all earlier steps, and on the run's start.
     *
     * @param step {@link Long#MAX_VALUE} for the newest
     */
    public Trust trustAt(long step) {
        List<Work> doubtfulStart = inherited()
                .filter(each -> each.state() == Trust.State.DOUBTFUL && each.affects(Long.MAX_VALUE))
                .toList();
        if (start != null && !doubtfulStart.isEmpty()) {
            Trust cause = doubt(doubtfulStart);
            return new Trust(
                    Trust.State.DOUBTFUL,
                    ReasonCode.TRUST_START_DOUBTFUL.of(start.step(), start.run(), cause.reason()),
                    0,
                    true,
                    cause.devices());
        }
        List<Work> doubtful = affecting(step, Trust.State.DOUBTFUL);
        if (!doubtful.isEmpty()) {
            return doubt(doubtful);
        }
        long auditedThrough = affecting(step, Trust.State.AUDITED).stream()
                .mapToLong(each -> Objects.requireNonNull(each.to()))
                .max()
                .orElse(0);
        OptionalLong firstUnchecked = affecting(step, Trust.State.UNCHECKED).stream()
                .mapToLong(Work::from)
                .min();
        if (start != null && inherited().anyMatch(each -> each.state() == Trust.State.UNCHECKED)) {
            return Trust.of(Trust.State.UNCHECKED, ReasonCode.TRUST_START_UNCHECKED.of(start.step(), start.run()));
        } else if (firstUnchecked.isPresent()
                || auditedThrough == 0
                || (step != Long.MAX_VALUE && step > auditedThrough)) {
            return Trust.of(
                    Trust.State.UNCHECKED,
                    ReasonCode.TRUST_UNCHECKED.of(firstUnchecked.orElse(auditedThrough + 1) - 1));
        }
        return Trust.of(Trust.State.AUDITED, ReasonCode.TRUST_AUDITED.of());
    }

    /** Returns the doubt about the run's own steps, if a finding has caused one. */
    public Optional<Trust> ownDoubt() {
        return Optional.of(affecting(Long.MAX_VALUE, Trust.State.DOUBTFUL))
                .filter(doubtful -> !doubtful.isEmpty())
                .map(DeviceHistory::doubt);
    }

    /** Returns the workers whose part in the run's own steps a finding concerns. */
    public List<String> wrongWorkers() {
        return affecting(Long.MAX_VALUE, Trust.State.DOUBTFUL).stream()
                .map(Work::worker)
                .distinct()
                .toList();
    }

    private List<Work> affecting(long step, Trust.State state) {
        return work.stream()
                .filter(each -> each.state() == state && each.affects(step))
                .toList();
    }

    private static Trust doubt(List<Work> doubtful) {
        long lastGoodStep = doubtful.stream().mapToLong(Work::from).min().orElseThrow() - 1;
        List<Work> found =
                doubtful.stream().filter(each -> !each.foundBy().isEmpty()).toList();
        Reason reason = found.isEmpty()
                ? ReasonCode.AUDIT_DISPUTED.of(
                        Names.of(doubtful.stream().map(Work::worker).distinct().toList()), lastGoodStep)
                : ReasonCode.TRUST_DEVICE_WRONG.of(
                        lastGoodStep, found.get(0).worker(), found.get(0).foundBy());
        List<String> devices = found.stream()
                .map(each -> each.device().isEmpty() ? each.worker() : each.device())
                .distinct()
                .toList();
        return new Trust(Trust.State.DOUBTFUL, reason, lastGoodStep, false, devices);
    }

    /** Returns the steps before the latest work that ended without an audit. A later finding may send the run back to them. */
    public List<Long> stepsBeforeDepartures() {
        return affecting(Long.MAX_VALUE, Trust.State.UNCHECKED).stream()
                .filter(each -> each.to() != null && !each.worker().isEmpty())
                .map(each -> each.from() - 1)
                .distinct()
                .sorted(Comparator.reverseOrder())
                .limit(KEPT_DEPARTURES)
                .toList();
    }
}
