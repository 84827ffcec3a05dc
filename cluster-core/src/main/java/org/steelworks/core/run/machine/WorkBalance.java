package org.steelworks.core.run.machine;

import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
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
import org.steelworks.core.run.balance.BalanceRule;
import org.steelworks.core.run.balance.LinkRule;
import org.steelworks.core.run.balance.RestSchedule;
import org.steelworks.core.run.balance.StragglerRule;
import org.steelworks.core.run.machine.RunNotice.Type;

/** Plans leaf ranges from the workers' memory and measured speed, and applies {@link BalanceRule} to stragglers and slow links. */
public final class WorkBalance {
    /** A new generation, or the stragglers that must leave for it. */
    record Rebalance(Reason reason, List<Member> removed) {}

    private final RunPlanSettings settings;
    private final Generations generations;
    private final Notices notices;
    private final Predicate<Member> isLocal;
    private final StragglerRule<WorkerId> stragglers = new StragglerRule<>();
    private final LinkRule links = new LinkRule();
    private final StragglerRule<String> slowLinks = links.verdicts();
    private final Map<WorkerId, WorkerMemory> memory = new HashMap<>();
    private final Map<Member, StepNotice.Computed> reports = new HashMap<>();
    private final IdleWatch idleWatch;
    private final RestSchedule rests = new RestSchedule();

    /** The machines whose rest begins when the first of their workers is released. */
    private final Set<String> leavingMachines = new HashSet<>();

    private final Map<String, Long> restEndsNs = new HashMap<>();

    /** The number of members before stragglers were removed. */
    private int fullSize;

    private double usualLeafSeconds;
    private long stepNs;
    private long reportedStep;

    /** Whether the newest ranges were planned for a straggler. */
    private boolean uneven;

    private Member replaceable;
    private List<WorkerTime> times = List.of();

    WorkBalance(RunPlanSettings settings, Generations generations, Notices notices, Predicate<Member> isLocal) {
        this.isLocal = isLocal;
        this.settings = settings;
        this.idleWatch = new IdleWatch(settings.idleAdvice());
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

    /** Returns how long a released worker stays out of the run, or 0 if neither it nor its link is slow. */
    public long startRest(WorkerId worker, long nowNs) {
        if (leavingMachines.remove(worker.node())) {
            restEndsNs.put(worker.node(), nowNs + rests.nextNs(worker.node(), stepNs));
        }
        return Math.max(linkRestNs(worker, nowNs), isSlow(worker) ? rests.nextNs(worker.toString(), stepNs) : 0);
    }

    /** Returns how much longer all workers of this worker's machine stay out of the run, because of its link. */
    public long linkRestNs(WorkerId worker, long nowNs) {
        return Math.max(0, restEndsNs.getOrDefault(worker.node(), nowNs) - nowNs);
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

    /** Reports the stragglers and slow links again, because a new generation ends their alerts. */
    void onGeneration() {
        reports.clear();
        reportedStep = 0;
        times = List.of();
        Set<WorkerId> members =
                generations.members().stream().map(Member::worker).collect(Collectors.toSet());
        stragglers.retain(worker ->
                members.contains(worker) || (rests.hasRested(worker.toString()) && members.size() < fullSize));
        stragglers
                .slowdowns()
                .keySet()
                .forEach(worker -> report(worker, generations.plan().base().step()));
        Set<String> machines = members.stream().map(WorkerId::node).collect(Collectors.toSet());
        slowLinks.retain(
                machine -> machines.contains(machine) || (rests.hasRested(machine) && members.size() < fullSize));
        if (machines.size() == 1 && machines.containsAll(slowLinks.slowdowns().keySet())) {
            // A machine that is alone, and waits for no other, measures nothing that could end its alert.
            slowLinks.retain(machine -> false);
        }
        slowLinks
                .slowdowns()
                .keySet()
                .forEach(
                        machine -> reportLink(machine, generations.plan().base().step()));
    }

    private void reportLink(String machine, long step) {
        boolean slow = slowLinks.slowdowns().containsKey(machine);
        rests.onVerdict(machine, slow, step);
        notices.emitForWorker(
                slow ? Type.LINK_SLOW : Type.LINK_STEADY,
                machine,
                step,
                slow ? links.reason(machine) : ReasonCode.LINK_STEADY.of());
    }

    private void report(WorkerId worker, long step) {
        rests.onVerdict(worker.toString(), isSlow(worker), step);
        if (isSlow(worker)) {
            notices.emitForWorker(
                    Type.SLOW,
                    worker.toString(),
                    step,
                    ReasonCode.SLOW_LEAVES.of(String.format(
                            Locale.ROOT, "%.2f", stragglers.slowdowns().get(worker))));
        } else {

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
        reportIdleGpus(workers, computed.step());
        links.onReports(generations.members(), all, Math.max(0, stepNs - slowestNs))
                .forEach(machine -> reportLink(machine, computed.step()));
        return avoidSlowLinks(generations.members(), ranges).or(() -> rebalance(generations.members(), ranges));
    }

    private void reportIdleGpus(List<WorkerId> workers, long step) {
        long onMachine = Collections.max(workers.stream()
                .collect(Collectors.groupingBy(WorkerId::node, Collectors.counting()))
                .values());
        Reason warning = idleWatch.onTimes(times, (int) onMachine);
        if (!warning.isEmpty()) {
            notices.emit(Type.WARNING, step, warning);
        }
    }

    /** Other ranges would not shorten the exchange, so the only remedy for a slow link is to continue without its machine. */
    private Optional<Rebalance> avoidSlowLinks(List<Member> members, List<LeafRange> ranges) {
        Map<String, List<Member>> byMachine = members.stream()
                .collect(Collectors.groupingBy(member -> member.worker().node()));
        List<String> slow = slowLinks.slowdowns().keySet().stream()
                .filter(byMachine::containsKey)
                .toList();
        if (slow.isEmpty() || !slow.stream().allMatch(slowLinks::isMeasured)) {
            return Optional.empty();
        }
        Set<String> leaving = new TreeSet<>(slow);
        if (slow.size() == byMachine.size()) {
            // Of two equal machines, the coordinator's stays, because its checkpoints need no network.
            leaving.remove(Collections.max(
                    slow,
                    Comparator.<String>comparingInt(
                                    machine -> byMachine.get(machine).size())
                            .thenComparing(machine ->
                                    isLocal.test(byMachine.get(machine).get(0)))));
        }
        Map<Boolean, List<Member>> leaves = members.stream()
                .collect(Collectors.partitioningBy(
                        member -> leaving.contains(member.worker().node())));
        double slowdown =
                slow.stream().mapToDouble(slowLinks.slowdowns()::get).max().orElseThrow();
        double current =
                RankPlan.seconds(inputs(members, stragglers.slowdowns()), ranges) + stepNs / 1e9 * (1 - 1 / slowdown);
        double without = seconds(inputs(leaves.get(false), stragglers.slowdowns()));
        if (leaving.isEmpty()
                || BalanceRule.decide(current, current, without, current).change() != BalanceRule.Change.REMOVE) {
            return Optional.empty();
        }
        slow.forEach(slowLinks::measureAgain);
        leavingMachines.addAll(leaving);
        fullSize = members.size();
        return Optional.of(
                new Rebalance(ReasonCode.SLOW_LINK_REMOVED.of(String.join(", ", leaving)), leaves.get(true)));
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
