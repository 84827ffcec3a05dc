package org.steelworks.core.run.machine;

import org.steelworks.core.run.balance.BalanceRule;
import org.steelworks.core.run.balance.StragglerRule;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.steelworks.core.generation.LeafEffort;
import org.steelworks.core.generation.Machines;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.RankInputs;
import org.steelworks.core.generation.RankPlan;
import org.steelworks.core.generation.WorkerMemory;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice.Type;

/** Plans leaf ranges from the workers' memory and measured speed, and applies {@link BalanceRule} to stragglers. */
public final class WorkBalance {
    /** A removed straggler is tried again after this many of its steps. A trial takes about 20. */
    private static final long REST_STEPS = 100;

    private static final long MIN_REST_NS = 30_000_000_000L;
    private static final int MAX_REST_DOUBLINGS = 5;

    /** A new generation, or the stragglers that must leave for it. */
    record Rebalance(Reason reason, List<Member> removed) {}

    private final RunPlanSettings settings;
    private final Generations generations;
    private final Notices notices;
    private final StragglerRule stragglers = new StragglerRule();
    private final Map<WorkerId, WorkerMemory> memory = new HashMap<>();
    private final Map<Member, StepNotice.Computed> reports = new HashMap<>();
    private final Map<WorkerId, Integer> rests = new HashMap<>();

    /** The number of members before stragglers were removed. */
    private int fullSize;

    private double usualLeafSeconds;
    private long stepNs;
    private long reportedStep;

    /** Whether the newest ranges were planned for a straggler. */
    private boolean uneven;

    private Member replaceable;
    private List<WorkerTime> times = List.of();

    WorkBalance(RunPlanSettings settings, Generations generations, Notices notices) {
        this.settings = settings;
        this.generations = generations;
        this.notices = notices;
    }

    public void onOffered(WorkerId worker, WorkerMemory offered) {
        memory.put(worker, offered);
    }

    /** The median time of a leaf in the latest reports, or 0 before the first. */
    double usualLeafSeconds() {
        return usualLeafSeconds;
    }

    /** Returns the straggler that a spare worker should replace. */
    public Optional<Member> replaceable() {
        return Optional.ofNullable(replaceable);
    }

    /** Returns how long a released worker stays out of the run, or 0 if it is no straggler. It doubles each time. */
    public long startRest(WorkerId worker) {
        return isSlow(worker)
                ? Math.max(MIN_REST_NS, REST_STEPS * stepNs)
                        << Math.min(rests.merge(worker, 1, Integer::sum) - 1, MAX_REST_DOUBLINGS)
                : 0;
    }

    /** The members' latest times. Empty until they have reported in this generation. */
    public List<WorkerTime> times() {
        return times;
    }

    private boolean isSlow(WorkerId worker) {
        return stragglers.slowdowns().containsKey(worker);
    }

    RankPlan plan(List<Member> members) {
        uneven = members.stream().anyMatch(member -> isSlow(member.worker()));
        return RankPlan.of(inputs(members, stragglers.slowdowns()));
    }

    private RankInputs inputs(List<Member> members, Map<WorkerId, Double> slowdowns) {
        return new RankInputs(
                settings.leaves(),
                Machines.of(members),
                settings.replicas(),
                members.stream()
                        .map(member -> memory.getOrDefault(member.worker(), WorkerMemory.UNKNOWN))
                        .toList(),
                members.stream()
                        .map(member -> usualLeafSeconds * slowdowns.getOrDefault(member.worker(), 1.0))
                        .toList());
    }

    /** Reports the stragglers again, because a new generation ends their alerts. */
    void onGeneration() {
        reports.clear();
        reportedStep = 0;
        times = List.of();
        Set<WorkerId> members =
                generations.members().stream().map(Member::worker).collect(Collectors.toSet());
        stragglers.retain(
                worker -> members.contains(worker) || (rests.containsKey(worker) && members.size() < fullSize));
        stragglers
                .slowdowns()
                .keySet()
                .forEach(worker -> report(worker, generations.plan().base().step()));
    }

    private void report(WorkerId worker, long step) {
        if (isSlow(worker)) {
            notices.emitForWorker(
                    Type.SLOW,
                    worker.toString(),
                    step,
                    ReasonCode.SLOW_LEAVES.of(String.format(
                            Locale.ROOT, "%.2f", stragglers.slowdowns().get(worker))));
        } else {
            rests.remove(worker);
            notices.emitForWorker(Type.STEADY, worker.toString(), step, ReasonCode.STEADY.of());
        }
    }

    Optional<Rebalance> onComputed(Member member, StepNotice.Computed computed) {
        if (computed.step() > reportedStep) {
            reports.clear();
            reportedStep = computed.step();
        }
        if (computed.step() < reportedStep
                || reports.put(member, computed) != null
                || reports.size() < generations.size()) {
            return Optional.empty();
        }
        List<WorkerId> workers =
                generations.members().stream().map(Member::worker).toList();
        List<StepNotice.Computed> all =
                generations.members().stream().map(reports::get).toList();
        List<LeafEffort> efforts = all.stream().map(StepNotice.Computed::effort).toList();
        usualLeafSeconds = efforts.stream()
                .mapToDouble(effort -> effort.busyNs() / 1e9 / effort.leaves())
                .sorted()
                .toArray()[(efforts.size() - 1) / 2];
        stepNs = computed.stepNs() / computed.steps();
        stragglers.onReports(workers, efforts, computed.steps()).forEach(worker -> report(worker, computed.step()));

        long slowestNs = all.stream()
                .mapToLong(report -> (report.effort().busyNs() + report.waitNs()) / report.steps())
                .max()
                .orElseThrow();
        List<LeafRange> ranges = generations.plan().generation().ranges();
        times = IntStream.range(0, workers.size())
                .mapToObj(i -> WorkerTime.of(
                        workers.get(i), ranges.get(i).size(), all.get(i), slowestNs, isSlow(workers.get(i))))
                .toList();
        return rebalance(generations.members(), ranges);
    }

    private Optional<Rebalance> rebalance(List<Member> members, List<LeafRange> ranges) {
        List<Member> slow =
                members.stream().filter(member -> isSlow(member.worker())).toList();
        if (slow.isEmpty()) {
            replaceable = null;
            return uneven && !plan(members).ranges().equals(ranges)
                    ? Optional.of(new Rebalance(ReasonCode.WORK_RETURNED.of(), List.of()))
                    : Optional.empty();
        }
        if (slow.size() == members.size()
                || !slow.stream().allMatch(member -> stragglers.isMeasured(member.worker()))) {
            return Optional.empty();
        }
        RankInputs measured = inputs(members, stragglers.slowdowns());
        List<Member> others =
                members.stream().filter(member -> !isSlow(member.worker())).toList();
        BalanceRule rule = BalanceRule.decide(
                RankPlan.seconds(measured, ranges),
                seconds(measured),
                seconds(inputs(others, Map.of())),
                seconds(inputs(members, Map.of())));
        replaceable = rule.wantsSpare()
                ? Collections.max(
                        slow,
                        Comparator.comparing(member -> stragglers.slowdowns().get(member.worker())))
                : null;
        if (rule.change() == BalanceRule.Change.NONE) {
            return Optional.empty();
        }
        slow.forEach(member -> stragglers.measureAgain(member.worker()));
        fullSize = members.size();
        return Optional.of(
                rule.change() == BalanceRule.Change.REMOVE
                        ? new Rebalance(ReasonCode.STRAGGLER_REMOVED.of(), slow)
                        : new Rebalance(ReasonCode.WORK_MOVED.of(), List.of()));
    }

    private static double seconds(RankInputs inputs) {
        RankPlan plan = RankPlan.of(inputs);
        return plan.fits() ? plan.seconds() : Double.POSITIVE_INFINITY;
    }

    /** Notes ranges that an earlier coordinator planned for a straggler, so that the work can return to it. */
    void recover() {
        int largest = generations.plan().generation().ranges().stream()
                .mapToInt(LeafRange::size)
                .max()
                .orElseThrow();
        uneven = largest
                > RankPlan.of(settings.leaves(), Machines.of(generations.members()))
                        .maxLeaves();
    }
}
