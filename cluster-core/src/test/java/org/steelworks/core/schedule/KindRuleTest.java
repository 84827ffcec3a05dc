package org.steelworks.core.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.schedule.KindRule.Move.IF_GONE;
import static org.steelworks.core.schedule.KindRule.Move.IF_SHORT;
import static org.steelworks.core.schedule.KindRule.Move.NEVER;
import static org.steelworks.core.schedule.TestKinds.A10;
import static org.steelworks.core.schedule.TestKinds.A100;
import static org.steelworks.core.schedule.TestKinds.AMD;
import static org.steelworks.core.schedule.TestKinds.EPYC;
import static org.steelworks.core.schedule.TestKinds.H100;
import static org.steelworks.core.schedule.TestKinds.INTEL;
import static org.steelworks.core.schedule.TestKinds.MIXED;
import static org.steelworks.core.schedule.TestKinds.XEON;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** The rules of {@code docs/reference/device-kinds.md}. */
class KindRuleTest {
    private static final String A100_NAME = "NVIDIA A100-SXM4-80GB";
    private static final String H100_NAME = "NVIDIA H100 80GB HBM3";
    private static final String GPUS = "2 × " + A100_NAME + ", 4 × " + H100_NAME;

    /** Until a method says otherwise, a new training job that needs one GPU of {@link TestKinds#MIXED}. */
    private static final class Case {
        private Capacity capacity = MIXED;
        private boolean trains = true;
        private boolean gpu = true;
        private String model = "";
        private DeviceKind likely = DeviceKind.ANY;
        private KindRule.Binding binding = new KindRule.Unbound();
        private Set<DeviceKind> unfit = Set.of();
        private int needed = 1;

        Case in(Map<DeviceKind, Integer> pools) {
            capacity = new Capacity(pools, 9);
            return this;
        }

        Case evaluating() {
            trains = false;
            return this;
        }

        Case onCpus() {
            gpu = false;
            return this;
        }

        Case model(String name) {
            model = name;
            return this;
        }

        Case forkOf(DeviceKind kind) {
            likely = kind;
            return this;
        }

        Case began(DeviceKind kind, KindRule.Move move) {
            binding = new KindRule.Bound(kind, move);
            return this;
        }

        Case refusedBy(DeviceKind... kinds) {
            unfit = Set.of(kinds);
            return this;
        }

        Case needs(int workers) {
            needed = workers;
            return this;
        }

        KindRule rule() {
            Needs needs = new Needs(trains, 8, gpu, DeviceModel.of(model), false, likely);
            return new KindRule(new KindRule.Facts(new JobId("j"), needs, binding, unfit, needed), capacity);
        }

        List<DeviceKind> options() {
            return rule().options();
        }

        Reason shortage() {
            return rule().shortage();
        }

        Reason restriction() {
            return rule().restriction();
        }
    }

    private static Case job() {
        return new Case();
    }

    // ---- new jobs

    @Test
    void shouldOfferANewJobEachKindThatHasEnoughWorkers() {
        assertThat(job().needs(2).options()).containsExactlyInAnyOrder(A100, H100);
        assertThat(job().needs(3).options()).containsExactly(H100);
        assertThat(job().onCpus().needs(3).options()).containsExactlyInAnyOrder(INTEL, AMD);
    }

    @Test
    void shouldLetANewJobWaitForEveryKindIfNoneHasEnoughWorkers() {
        assertThat(job().needs(5).options()).containsExactlyInAnyOrder(A100, H100);
        assertThat(job().needs(5).model("A100").options()).containsExactly(A100);
    }

    @Test
    void shouldLetANewJobWaitForAnyWorkerIfTheClusterLacksItsDevice() {
        assertThat(job().in(Map.of(XEON, 2, A100.with(XEON), 0)).options()).containsExactly(DeviceKind.ANY_GPU);
        assertThat(job().in(Map.of()).onCpus().options()).containsExactly(DeviceKind.ANY);
    }

    @Test
    void shouldOfferNoWorkerIfNoneHasTheModel() {
        assertThat(job().model("B200").options())
                .singleElement()
                .matches(kind -> kind.hasGpu() && MIXED.workers(kind) == 0);
        assertThat(job().onCpus().model("H100").options())
                .singleElement()
                .matches(kind -> !kind.hasGpu() && MIXED.workers(kind) == 0);
    }

    @Test
    void shouldMatchModelsByWholeWords() {
        DeviceKind longer = DeviceKind.ofGpu("NVIDIA A10 Max", 80);
        Map<DeviceKind, Integer> pools = Map.of(A10, 1, longer, 1, A100, 1, H100, 1);

        assertThat(job().in(pools).model("h100").options()).containsExactly(H100);
        assertThat(job().in(pools).model(" 80GB, A100").options()).containsExactly(A100);
        assertThat(job().in(pools).model("A10").options()).containsExactlyInAnyOrder(A10, longer);
        assertThat(job().in(pools).model("nvidia a10").options())
                .as("a full name does not stand for a longer one")
                .containsExactly(A10);
        assertThat(job().onCpus().model("xeon").options()).containsExactly(INTEL);
    }

    @Test
    void shouldKeepAForkOnTheKindOfItsParentWhileThatHasEnoughWorkers() {
        assertThat(job().forkOf(A100).options()).containsExactly(A100);
        assertThat(job().forkOf(H100.with(INTEL)).options()).containsExactly(H100);
        assertThat(job().forkOf(A100).needs(3).options()).containsExactly(H100);
        assertThat(job().forkOf(A10).options()).containsExactlyInAnyOrder(A100, H100);
    }

    @Test
    void shouldLetAnEvaluationOnCpusUseEveryWorkerUnlessItNamesAModel() {
        assertThat(job().evaluating().onCpus().options()).containsExactly(DeviceKind.ANY);
        assertThat(job().evaluating().onCpus().model("EPYC").options()).containsExactly(AMD);
        assertThat(job().evaluating().options()).containsExactlyInAnyOrder(A100, H100);
    }

    @Test
    void shouldAvoidAKindThatRefusedTheJobUnlessAllHave() {
        assertThat(job().refusedBy(H100).options()).containsExactly(A100);
        assertThat(job().refusedBy(H100).needs(3).options()).containsExactly(H100);
        assertThat(job().refusedBy(A100, H100).options()).containsExactlyInAnyOrder(A100, H100);
        assertThat(job().refusedBy(H100).began(A10, IF_GONE).options()).containsExactly(A100);
    }

    @Test
    void shouldHaveAnAlternativeOnlyIfAnUntriedKindHasEnoughWorkers() {
        assertThat(job().rule().hasAlternativeTo(H100)).isTrue();
        assertThat(job().needs(3).rule().hasAlternativeTo(H100)).isFalse();
        assertThat(job().refusedBy(A100).rule().hasAlternativeTo(H100)).isFalse();
        assertThat(job().refusedBy(A100, H100).rule().hasAlternativeTo(H100)).isFalse();
        assertThat(job().model("H100").rule().hasAlternativeTo(H100)).isFalse();
        assertThat(job().rule().hasAlternativeTo(A10))
                .as("a kind that the cluster lacks cannot refuse")
                .isFalse();
    }

    // ---- started jobs

    @Test
    void shouldHaveNoAlternativeToItsOwnKind() {
        assertThat(job().began(H100, IF_SHORT).rule().hasAlternativeTo(H100)).isFalse();
        assertThat(job().began(A10, IF_GONE).rule().hasAlternativeTo(H100)).isTrue();
    }

    @Test
    void shouldLeaveItsOwnKindOnlyIfThatIsAllowedAndNecessary() {
        assertThat(job().began(A10, NEVER).options()).containsExactly(A10);
        assertThat(job().began(A10, IF_GONE).options()).containsExactlyInAnyOrder(A100, H100);
        assertThat(job().began(H100.with(INTEL), IF_GONE).needs(2).options())
                .as("one worker is left")
                .containsExactly(H100.with(INTEL));
        assertThat(job().began(A100, IF_SHORT).needs(2).options()).containsExactly(A100);
        assertThat(job().began(A100, IF_SHORT).needs(3).options()).containsExactly(H100);
        assertThat(job().began(A100, NEVER).needs(3).options()).containsExactly(A100);
    }

    @Test
    void shouldKeepItsOwnKindIfNoOtherHasEnoughWorkers() {
        assertThat(job().began(A10, IF_SHORT).needs(5).options()).containsExactly(A10);
        assertThat(job().began(A10, IF_GONE).model("B200").options()).containsExactly(A10);
    }

    @Test
    void shouldMoveToAKindWithTheItemsOfItsFingerprint() {
        assertThat(job().began(A100.with(AMD), IF_SHORT).needs(3).options()).containsExactly(H100.with(AMD));
    }

    @Test
    void shouldNotRunOnItsOwnKindIfTheRecipeNamesAnotherModel() {
        assertThat(job().began(A100, NEVER).model("A100").options()).containsExactly(A100);
        assertThat(job().began(A100, IF_GONE).model("H100").options()).containsExactly(H100);
        assertThat(job().began(A100, IF_SHORT).model("H100").options()).containsExactly(H100);
        assertThat(job().began(A100, NEVER).model("H100").options())
                .singleElement()
                .matches(kind -> MIXED.workers(kind) == 0);
        assertThat(job().began(A100, IF_SHORT).model("H100").needs(5).options())
                .singleElement()
                .matches(kind -> MIXED.workers(kind) == 0);
    }

    // ---- reasons

    @Test
    void shouldReportNoShortageIfTheJobFitsOrTheWholeClusterIsTooSmall() {
        assertThat(job().needs(4).shortage()).isEqualTo(Reason.NONE);
        assertThat(job().began(A100, NEVER).needs(2).shortage()).isEqualTo(Reason.NONE);
        assertThat(job().in(Map.of(A100, 2, XEON, 4)).needs(3).shortage()).isEqualTo(Reason.NONE);
        assertThat(job().in(Map.of(XEON, 4)).model("B200").shortage()).isEqualTo(Reason.NONE);
    }

    @Test
    void shouldListTheModelsThatExistIfNoWorkerHasTheNamedOne() {
        assertThat(job().model("B200").shortage()).isEqualTo(ReasonCode.NO_SUCH_MODEL.of("B200", GPUS));
        assertThat(job().model("B200").began(A100, NEVER).shortage())
                .isEqualTo(ReasonCode.NO_SUCH_MODEL.of("B200", GPUS));
        assertThat(job().onCpus().model("H100").shortage().english())
                .contains("'H100'", "3 × AMD EPYC 9654", "3 × Intel(R) Xeon(R) 8375C");
    }

    @Test
    void shouldSayThatNoSingleKindHasEnoughWorkers() {
        assertThat(job().needs(5).shortage().english()).contains("5 workers of one kind", "2 × " + A100_NAME);
        assertThat(job().in(Map.of(A100, 2, H100, 4)).model("A100").needs(3).shortage())
                .isEqualTo(ReasonCode.KINDS_TOO_SMALL.of(3, GPUS));
    }

    @Test
    void shouldNameTheKindForWhichAJobWaitsAndHowItCanMove() {
        Reason waits = ReasonCode.WAITS_FOR_KIND.of(3, "NVIDIA A10", GPUS);

        assertThat(job().began(A10, NEVER).needs(3).shortage())
                .isEqualTo(waits.and(ReasonCode.CHAPTER_MOVES.of("j", H100_NAME)));
        assertThat(job().began(A10, NEVER).needs(3).evaluating().shortage())
                .isEqualTo(waits.and(ReasonCode.SUBMIT_MOVES.of(H100_NAME)));
        assertThat(job().began(A10, NEVER).needs(3).model("A10").shortage())
                .as("the job has nowhere to move")
                .isEqualTo(waits);
        assertThat(job().began(A10, NEVER).shortage().english()).contains(A100_NAME + " / " + H100_NAME);
    }

    @Test
    void shouldSayThatTheRecipeNamesAnotherModelThanTheJobsOwn() {
        assertThat(job().began(A100, NEVER).model("H100").shortage())
                .isEqualTo(
                        ReasonCode.OTHER_MODEL.of(A100_NAME, "H100").and(ReasonCode.CHAPTER_MOVES.of("j", H100_NAME)));
    }

    @Test
    void shouldNameARestrictionOnlyIfSomeWorkersAreOfNoUse() {
        assertThat(job().restriction()).isEqualTo(Reason.NONE);
        assertThat(job().in(Map.of(A100, 2, XEON, 4)).restriction()).isEqualTo(Reason.NONE);
        assertThat(job().needs(3).restriction()).isEqualTo(ReasonCode.RUNS_ONLY_ON.of(H100_NAME));
        assertThat(job().began(A100, NEVER).restriction()).isEqualTo(ReasonCode.RUNS_ONLY_ON.of(A100_NAME));
    }

    @Test
    void shouldNameTheHostsCpuIfTheFingerprintHasIt() {
        assertThat(job().began(H100.with(AMD), NEVER).restriction())
                .isEqualTo(ReasonCode.RUNS_ONLY_ON.of(H100_NAME + " + AMD EPYC 9654"));
    }

    @Test
    void shouldNameACpuByAllItsProductNamesOrElseByItsNumbers() {
        Map<DeviceKind, Integer> pools = Map.of(TestKinds.slot(AMD, "AMD EPYC 9554"), 1, EPYC, 2, A10.with(EPYC), 4);

        assertThat(job().in(pools).onCpus().began(INTEL, NEVER).needs(8).shortage())
                .isEqualTo(
                        ReasonCode.WAITS_FOR_KIND.of(8, "CPU GenuineIntel 6/106", "7 × AMD EPYC 9554 / AMD EPYC 9654"));
    }

    @Test
    void shouldTellApartGpusThatHaveOneName() {
        DeviceKind half = DeviceKind.ofGpu(H100_NAME, 60);

        assertThat(job().in(Map.of(H100, 2, half, 1)).needs(2).restriction())
                .isEqualTo(ReasonCode.RUNS_ONLY_ON.of(H100_NAME + " (132 SMs)"));
        assertThat(job().in(Map.of(H100, 2)).began(half, NEVER).needs(3).shortage())
                .isEqualTo(ReasonCode.WAITS_FOR_KIND.of(3, H100_NAME + " (60 SMs)", "2 × " + H100_NAME + " (132 SMs)"));
    }
}
