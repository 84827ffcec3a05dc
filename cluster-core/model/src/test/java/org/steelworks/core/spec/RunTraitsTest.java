package org.steelworks.core.spec;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.steelworks.core.recipe.RecipeReader;

class RunTraitsTest {
    @Test
    void shouldAnswerFromTheKindAlone() {
        assertThat(kinds(RunKind::hasCrossEntropyLoss)).containsExactly(RunKind.PRETRAIN, RunKind.SFT);
        assertThat(kinds(RunKind::imitatesAnswers)).containsExactly(RunKind.SFT);
        assertThat(kinds(RunKind::comparesAnswers)).containsExactly(RunKind.DPO, RunKind.GRPO);
        assertThat(kinds(RunKind::hasPairs)).containsExactly(RunKind.DPO);
        assertThat(kinds(RunKind::hasRewards)).containsExactly(RunKind.GRPO);
        assertThat(kinds(RunKind::readsPromptsOnly)).containsExactly(RunKind.GRPO);
        assertThat(kinds(RunKind::readsAnswers)).containsExactly(RunKind.SFT, RunKind.DPO);
    }

    @Test
    void shouldNeedOnlyTheModelForPretrainingAndSft() {
        assertThat(RunTraits.withoutTeacher(null))
                .isEqualTo(new RunTraits(RunKind.PRETRAIN, 1, 0, false, false, List.of()));
        assertThat(traits(RunKind.SFT)).isEqualTo(new RunTraits(RunKind.SFT, 1, 0, false, false, List.of()));
        assertThat(traits(RunKind.SFT).hasRollouts()).isFalse();
    }

    @Test
    void shouldHaveNoFrozenModelWithPrecomputedScores() {
        RunTraits precomputed = traits(RunKind.DPO, "dpo.keep_reference=true");
        RunTraits inEachStep = traits(RunKind.DPO, "dpo.keep_reference=false");

        assertThat(precomputed).isEqualTo(new RunTraits(RunKind.DPO, 2, 0, false, true, List.of()));
        assertThat(precomputed.hasFrozenModel()).isFalse();
        assertThat(inEachStep).isEqualTo(new RunTraits(RunKind.DPO, 2, 0, true, false, List.of()));
        assertThat(inEachStep.hasFrozenModel()).isTrue();
    }

    @Test
    void shouldDescribeRolloutsAndTheirReward() {
        RunTraits traits = traits(
                RunKind.GRPO, "grpo.completions=3", "grpo.new_tokens=7", "grpo.kl=0", "grpo.reward.command=[score]");

        assertThat(traits).isEqualTo(new RunTraits(RunKind.GRPO, 3, 7, false, false, List.of("score")));
        assertThat(traits.hasRollouts()).isTrue();
        assertThat(traits.runsRewardProgram()).isTrue();
        assertThat(traits(RunKind.GRPO).runsRewardProgram()).isFalse();
        assertThat(traits(RunKind.GRPO).needsReferenceModel()).isTrue();
    }

    private static List<RunKind> kinds(Predicate<RunKind> question) {
        return Arrays.stream(RunKind.values()).filter(question).toList();
    }

    private static RunTraits traits(RunKind kind, String... overrides) {
        return RunTraits.withoutTeacher(RecipeReader.objective(kind, List.of(overrides)));
    }
}
