package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.steelworks.core.generation.LeafEffort;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.progress.InflowMeter;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.machine.RunNotice.Type;
import org.steelworks.core.run.machine.WorkBalance.Rebalance;

/** A {@link WorkBalance} for steps of twelve leaves, and members that report their speed every four steps. */
abstract class WorkBalanceFixture {
    static final long MS = 1_000_000;
    static final long SECOND = 1000 * MS;
    private static final int STEPS = 4;
    /** What a machine sends to each other one in a step. */
    private static final long BYTES = 25_000_000;

    final CoordinatorFixture.Effects effects = new CoordinatorFixture.Effects();
    final Generations generations = new Generations();
    String localMachine = "";
    WorkBalance balance = balance(12);
    long step;
    /** The time per leaf of the workers that are not in {@link #leafMs}. */
    long usualLeafMs = 100;

    final Map<String, Long> leafMs = new HashMap<>();
    /** The machine whose transfers take 2 s instead of 20 ms. */
    String slowLink = "";
    /** The part of those 2 s that does not overlap with computing. */
    long slowExchangeMs = 2000;
    /** The last member's wait for data in each step. */
    long waitMs;

    WorkBalance balance(int leaves) {
        return new WorkBalance(
                new PlanSettingsBuilder().leaves(leaves).build(),
                generations,
                new Notices(effects, generations, new RunHistory(0, 0)),
                member -> member.worker().node().equals(localMachine));
    }

    static WorkerId worker(String name) {
        return WorkerId.parse(name);
    }

    /** Plans and begins a generation, and returns each member's number of leaves. */
    List<Integer> begin(String... workers) {
        List<Member> members = GenerationPlanBuilder.members(workers);
        List<LeafRange> ranges = balance.plan(members).ranges();
        generations.recover(new GenerationPlanBuilder(members)
                .number(generations.number() + 1)
                .base(GenerationPlanBuilder.inMemory(step))
                .ranges(ranges)
                .build());
        balance.onGeneration();
        return ranges.stream().map(LeafRange::size).toList();
    }

    private int leaves(int member) {
        return generations.plan().generation().ranges().get(member).size();
    }

    private long computingMs(int member) {
        return leaves(member)
                * leafMs.getOrDefault(generations.members().get(member).worker().toString(), usualLeafMs);
    }

    private long waitingMs(int member) {
        return member == generations.size() - 1 ? waitMs : 0;
    }

    StepNotice.Computed computed(int member) {
        List<String> machines = generations.members().stream()
                .map(each -> each.worker().node())
                .distinct()
                .toList();
        String own = generations.members().get(member).worker().node();
        List<InflowMeter.Inflow> inflows = machines.stream()
                .filter(sender -> !sender.equals(own))
                .map(sender -> new InflowMeter.Inflow(
                        machines.indexOf(sender),
                        STEPS * BYTES,
                        STEPS * (List.of(sender, own).contains(slowLink) ? 2000L : 20L) * MS))
                .toList();
        long stepMs = IntStream.range(0, generations.size())
                        .mapToLong(each -> computingMs(each) + waitingMs(each))
                        .max()
                        .orElseThrow()
                + (machines.contains(slowLink) ? slowExchangeMs : 100);
        LeafEffort effort = new LeafEffort(STEPS * computingMs(member) * MS, (long) STEPS * leaves(member), 0, 0, 0, 0);
        return new StepNotice.Computed(
                generations.number(),
                step,
                STEPS,
                STEPS * stepMs * MS,
                STEPS * waitingMs(member) * MS,
                effort,
                inflows);
    }

    Optional<Rebalance> reportOf(int member) {
        return balance.onComputed(generations.members().get(member), computed(member));
    }

    /** Trains, and returns the change that the last report causes. No earlier report may cause one. */
    Optional<Rebalance> train(int steps) {
        Optional<Rebalance> change = Optional.empty();
        for (int done = 0; done < steps; done += STEPS) {
            step += STEPS;
            for (int member = 0; member < generations.size(); member++) {
                assertThat(change).isEmpty();
                change = reportOf(member);
            }
        }
        return change;
    }

    RunNotice event(Type type, String subject, Reason reason) {
        return RunNotice.of(type, generations.number(), subject, step, reason);
    }
}
