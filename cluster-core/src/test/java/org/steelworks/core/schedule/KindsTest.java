package org.steelworks.core.schedule;

import static org.assertj.core.api.Assertions.assertThat;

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
import org.steelworks.core.reason.Reason;

class KindsTest {
    private static final DeviceKind A10 = DeviceKind.ofGpu("NVIDIA A10", 72);
    private static final DeviceKind A100 = DeviceKind.ofGpu("NVIDIA A100-SXM4-80GB", 108);
    private static final DeviceKind H100 = DeviceKind.ofGpu("NVIDIA H100 80GB HBM3", 132);
    private static final DeviceKind INTEL = cpu("GenuineIntel", "106");
    private static final DeviceKind AMD = cpu("AuthenticAMD", "17");
    private static final DeviceKind XEON = INTEL.with(new DeviceKind(Map.of("cpu.name", "Intel(R) Xeon(R) 8375C")));
    private static final DeviceKind EPYC = AMD.with(new DeviceKind(Map.of("cpu.name", "AMD EPYC 9654")));
    private static final Capacity MIXED =
            new Capacity(Map.of(A100.with(XEON), 2, H100.with(XEON), 1, H100.with(EPYC), 3), 9);

    private static DeviceKind cpu(String vendor, String model) {
        return new DeviceKind(Map.of("cpu.vendor", vendor, "cpu.family", "6", "cpu.model", model));
    }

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

    private static KindRule rule(
            Capacity capacity, boolean gpu, String model, DeviceKind own, int needed, KindRule.Move move) {
        return new KindRule(
                new KindRule.Facts(
                        new JobId("j"),
                        new Needs(true, 8, gpu, model, false, DeviceKind.ANY),
                        own,
                        Set.of(),
                        needed,
                        move),
                capacity);
    }

    private static KindRule newJob(Capacity capacity, boolean gpu, String model) {
        return rule(capacity, gpu, model, null, 1, KindRule.Move.NEVER);
    }

    @Test
    void shouldMatchModelsByWholeWords() {
        DeviceKind longer = DeviceKind.ofGpu("NVIDIA A10 Max", 80);
        Capacity capacity = new Capacity(Map.of(A10, 1, longer, 1, A100, 1, H100, 1), 9);

        assertThat(newJob(capacity, true, "h100").options()).containsExactly(H100);
        assertThat(newJob(capacity, true, "A100 80GB").options()).containsExactly(A100);
        assertThat(newJob(capacity, true, "A10").options()).containsExactlyInAnyOrder(A10, longer);
        assertThat(newJob(capacity, true, "NVIDIA A10").options()).containsExactly(A10);
        assertThat(newJob(MIXED, false, "xeon").options()).containsExactly(INTEL);
        assertThat(newJob(MIXED, false, "").options()).containsExactlyInAnyOrder(INTEL, AMD);
    }

    @Test
    void shouldLeaveItsOwnKindOnlyIfThatIsAllowedAndNecessary() {
        assertThat(rule(MIXED, true, "", A10, 1, KindRule.Move.NEVER).options()).containsExactly(A10);
        assertThat(rule(MIXED, true, "", A10, 1, KindRule.Move.IF_GONE).options())
                .containsExactlyInAnyOrder(A100, H100);
        assertThat(rule(MIXED, true, "", A100, 2, KindRule.Move.IF_SHORT).options())
                .containsExactly(A100);
        assertThat(rule(MIXED, true, "", A100, 3, KindRule.Move.IF_GONE).options())
                .containsExactly(A100);
        assertThat(rule(MIXED, true, "", A100, 3, KindRule.Move.IF_SHORT).options())
                .containsExactly(H100);
        assertThat(rule(MIXED, true, "H100", A100, 1, KindRule.Move.IF_SHORT).options())
                .containsExactly(H100);
        assertThat(rule(MIXED, true, "", A100.with(AMD), 3, KindRule.Move.IF_SHORT)
                        .options())
                .containsExactly(H100.with(AMD));
    }

    @Test
    void shouldSayWhatIsMissingAndWhatExists() {
        String cluster = "2 × NVIDIA A100-SXM4-80GB, 4 × NVIDIA H100 80GB HBM3";

        assertThat(newJob(MIXED, true, "B200").shortage().english()).contains("'B200'", cluster);
        assertThat(newJob(MIXED, false, "H100").shortage().english())
                .contains("3 × Intel(R) Xeon(R) 8375C", "3 × AMD EPYC 9654");
        assertThat(rule(MIXED, true, "", null, 5, KindRule.Move.NEVER)
                        .shortage()
                        .english())
                .contains("5 workers of one kind", cluster);
        assertThat(rule(MIXED, true, "", A10, 3, KindRule.Move.NEVER).shortage())
                .hasToString(
                        "the job waits for 3 workers with NVIDIA A10, on which it began; the cluster has " + cluster
                                + "; `steel resume j --new-chapter` moves it to NVIDIA H100 80GB HBM3, in a new chapter");
        assertThat(rule(MIXED, true, "H100", A100, 1, KindRule.Move.NEVER)
                        .shortage()
                        .english())
                .contains("began on NVIDIA A100", "'H100'", "--new-chapter");
        assertThat(rule(MIXED, true, "", A100, 2, KindRule.Move.NEVER).shortage())
                .isEqualTo(Reason.NONE);
        assertThat(rule(MIXED, true, "", A100, 2, KindRule.Move.NEVER).restriction())
                .hasToString("it runs only on NVIDIA A100-SXM4-80GB");
    }
}
