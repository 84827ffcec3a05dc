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
import org.junit.jupiter.api.Test;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.id.JobId;

class DeviceRuleTest {
    private static final int UNLIMITED = Integer.MAX_VALUE;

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
    void shouldKeepCpuJobsOffTheGpusOfOtherJobs() {
        assertThat(limits(3, 3, "1-2 =2, 1-2 =2 gpu, 1-2 =2")).containsExactly(pools(2, 0), gpus(2), pools(1, 1));
    }

    @Test
    void shouldNotLimitJobsThatUseTheSamePools() {
        assertThat(limits(3, 3, "1-6 =4, 1-6 =2")).containsOnly(pools(UNLIMITED, UNLIMITED));
        assertThat(DeviceRule.limits(List.of(running("a", A100, 1), running("h", H100, 1)), MIXED, (job, pool) -> 0))
                .containsEntry(new JobId("a"), Map.of(A100.with(XEON), UNLIMITED));
    }

    @Test
    void shouldGiveAJobWithoutAGrantNoSlotAndNoSayInOthersLimits() {
        assertThat(limits(3, 3, "1-6 =2, 0-2 =0 gpu")).containsExactly(pools(UNLIMITED, UNLIMITED), gpus(0));
    }

    @Test
    void shouldDealAllSpareWorkersInTurn() {
        assertThat(limits(4, 7, "1-1 =1, 1-1 =1 gpu")).containsExactly(pools(4, 3), gpus(4));
    }

    @Test
    void shouldLetLostWorkersReturnToAnyPool() {
        assertThat(limits(1, 2, "2-2 =2 gpu, 3-3 =3")).containsExactly(gpus(2), pools(1 + 2, 2));
    }

    @Test
    void shouldLeaveOnlyTheGrantedMembersWhereTheyAre() {
        ToIntBiFunction<JobId, DeviceKind> onGpus = (job, pool) -> job.value().equals("a") && pool.hasGpu() ? 3 : 0;

        assertThat(limits(2, 4, "1-3 =2, 1-1 =1 gpu, 1-3 =3", onGpus))
                .containsExactly(pools(0, 2), gpus(1), pools(2, 1));
    }

    @Test
    void shouldFindTheKindWithTheMostFreeWorkersAndThenTheLargerKind() {
        Demand job = running("new", A100, 0).on(List.of(A100, H100));

        assertThat(DeviceRule.freest(job, List.of(running("h", H100, 3)), MIXED))
                .isEqualTo(A100);
        assertThat(DeviceRule.freest(job, List.of(running("h", H100, 2)), MIXED))
                .isEqualTo(H100);
    }

    private static List<Map<DeviceKind, Integer>> limits(int cpus, int gpus, String jobs) {
        return limits(cpus, gpus, jobs, (job, pool) -> 0);
    }

    /** @param text jobs as in {@link PolicyTest} */
    private static List<Map<DeviceKind, Integer>> limits(
            int cpus, int gpus, String text, ToIntBiFunction<JobId, DeviceKind> members) {
        List<Demand> jobs = PolicyTest.parse(text);
        Map<JobId, Map<DeviceKind, Integer>> limits =
                DeviceRule.limits(jobs, SimulatedCluster.capacity(cpus + gpus, gpus, 9), members);
        return jobs.stream().map(job -> limits.get(job.job())).toList();
    }

    private static Map<DeviceKind, Integer> pools(int cpus, int gpus) {
        return Map.of(DeviceKind.ANY, cpus, DeviceKind.ANY_GPU, gpus);
    }

    private static Map<DeviceKind, Integer> gpus(int gpus) {
        return Map.of(DeviceKind.ANY_GPU, gpus);
    }
}
