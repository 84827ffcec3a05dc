package org.steelworks.core.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.schedule.TestKinds.A100;
import static org.steelworks.core.schedule.TestKinds.AMD;
import static org.steelworks.core.schedule.TestKinds.EPYC;
import static org.steelworks.core.schedule.TestKinds.H100;
import static org.steelworks.core.schedule.TestKinds.INTEL;
import static org.steelworks.core.schedule.TestKinds.MIXED;
import static org.steelworks.core.schedule.TestKinds.XEON;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.ToIntBiFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.id.JobId;

class KindsTest {
    /** Jobs are written as in {@link PolicyTest}. A and H are the kinds that a job may take. The cluster has 2 A and 4 H. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            a new job takes the larger kind       | SHARE | 1-8 AH                           | 4H
            jobs that start together spread out   | SHARE | 1-8 AH, 1-8 AH                   | 4H 2A
            idle workers come before a shrink     | SHARE | 1-8 =4 H, 1-8 AH                 | 4 2A
            a shrink comes before a pause         | SHARE | 2-2 =2 A, 1-8 =4 H, 2-2 p9 AH    | 2 2 -
            only a run of its kind pauses         | SHARE | 2-2 =2 A, 4-4 =4 H, 1-1 p9 A     | pause 4 -
            a started job waits for its own kind  | SHARE | 2-2 =2 A, 1-1 A                  | 2 -
            it holds up no job of another kind    | SHARE | 2-2 =2 A, 1-1 A first, 1-8 H exempt | 2 - 4H
            no job spans two kinds                | SHARE | 5-8 AH                           | -
            a run grows within its kind           | SHARE | 1-8 =1 A                         | 2
            a loss pauses no run of another kind  | SHARE | 3-3 =3 A p9, 1-1 =1 H            | 3 1
            a run that has moved gets its minimum | SHARE | 1-8 =4 H, 2-2 =0 H               | 2 0
            a queue for each kind                 | QUEUE | 1-2 =1 A, 2-2 A, 1-1 A, 1-8 AH   | 1 - - 4H
            another kind's queue stops no growth  | QUEUE | 2-2 =2 A, 1-1 A, 1-8 =1 H        | 2 - 4
            a run that has moved goes first       | QUEUE | 1-8 =0 A, 2-2 A                  | 2 -
            """)
    void shouldGrantWorkersOfOneKind(String rule, Policy policy, String text, String expected) {
        List<Demand> jobs = PolicyTest.parse(text, job -> Stream.of(A100, H100)
                .filter(kind -> job.contains(letter(kind)))
                .toList());
        Grants grants = policy.decide(jobs, MIXED);

        assertThat(PolicyTest.outcome(jobs, grants, start -> start.workers() + letter(start.kind())))
                .as(rule)
                .isEqualTo(expected);
    }

    private static String letter(DeviceKind kind) {
        return kind.equals(A100) ? "A" : "H";
    }

    /** By Hall's theorem, demands fit exactly if each set of them has enough workers in the pools that it can use. */
    @Test
    void shouldFindEveryAssignmentOfOverlappingKinds() {
        List<DeviceKind> kinds = List.of(A100, H100, INTEL, AMD, H100.with(INTEL), DeviceKind.ANY_GPU);
        SplittableRandom random = new SplittableRandom(1);
        int fitting = 0;
        for (int round = 0; round < 500; round++) {
            Map<DeviceKind, Integer> pools = new HashMap<>();
            for (DeviceKind pool :
                    List.of(XEON, EPYC, A100.with(XEON), A100.with(EPYC), H100.with(XEON), H100.with(EPYC))) {
                pools.put(pool, random.nextInt(4));
            }
            List<Demand> jobs = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                int workers = random.nextInt(1, 4);
                jobs.add(running("j" + i, kinds.get(random.nextInt(kinds.size())), workers));
            }
            boolean fits = IntStream.range(1, 16).allMatch(set -> {
                List<Demand> some = IntStream.range(0, 4)
                        .filter(i -> (set >> i & 1) == 1)
                        .mapToObj(jobs::get)
                        .toList();
                return some.stream().mapToInt(Demand::granted).sum()
                        <= pools.keySet().stream()
                                .filter(pool ->
                                        some.stream().anyMatch(job -> job.kind().includes(pool)))
                                .mapToInt(pools::get)
                                .sum();
            });

            assertThat(DeviceRule.hasLostWorkers(jobs, new Capacity(pools, 9)))
                    .as("%s on %s", jobs, pools)
                    .isEqualTo(!fits);
            fitting += fits ? 1 : 0;
        }
        assertThat(fitting).isBetween(50, 450);
    }

    private static Demand running(String id, DeviceKind kind, int workers) {
        return new Demand(
                new JobId(id),
                new Demand.Owner("", 0),
                0,
                0,
                new Demand.Size(1, 8, kind, true),
                false,
                Demand.NO_PLACE,
                new Demand.Run(workers, workers, Demand.Phase.ELASTIC, Set.of()));
    }

    @Test
    void shouldMoveARunToOtherHostsOnlyForAJobThatNeedsItsHost() {
        Demand anyHost = running("new", H100, 1);
        ToIntBiFunction<JobId, DeviceKind> onXeon =
                (job, pool) -> job.equals(anyHost.job()) && pool.equals(H100.with(XEON)) ? 1 : 0;

        assertThat(DeviceRule.limits(List.of(anyHost, running("old", H100.with(INTEL), 1)), MIXED, onXeon)
                        .get(anyHost.job()))
                .containsEntry(H100.with(XEON), 0);
        assertThat(DeviceRule.limits(List.of(running("cpu", INTEL, 2), anyHost), MIXED, onXeon)
                        .get(anyHost.job()))
                .containsEntry(H100.with(XEON), 1);
    }

    @Test
    void shouldTakeAKindFromTheItemsThatAFingerprintHas() {
        Map<String, String> items = new HashMap<>(
                Map.of("cuda.device", "NVIDIA H100 80GB HBM3", "cuda.multiprocessors", "132", "threads", "8"));
        assertThat(MIXED.workers(DeviceKind.of(items))).isEqualTo(4);
        items.putAll(INTEL.items());
        assertThat(MIXED.workers(DeviceKind.of(items))).isEqualTo(1);
        items.keySet().removeIf(key -> key.startsWith("cuda"));
        items.put("device", "cpu");
        assertThat(MIXED.workers(DeviceKind.of(items))).isEqualTo(3);
    }
}
