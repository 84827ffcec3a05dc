package org.steelworks.core.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.testkit.TestModels;

class ObjectiveKeysTest {
    private static final ModelSpec MODEL = TestModels.small().maxPositions(1024).build();

    @TempDir
    private Path folder;

    private ObjectiveSpec readDpoObjective(String... options) throws Exception {
        Files.createDirectories(folder.resolve("start"));
        String text =
                "kind: dpo\nmodel: {init: start}\ndata: {train: [{path: pairs.jsonl}]}\ntrain: {global_batch: 8}\n";
        return new RecipeReader(path -> MODEL)
                .read(text, "recipe.yaml", folder, new Overrides(List.of(options), Map.of()))
                .training()
                .objective();
    }

    @Test
    void shouldRequireKeepReferenceForACustomReferenceModel() throws Exception {
        assertThat(readDpoObjective("dpo.reference=other").dpo().reference())
                .isEqualTo(folder.resolve("other").toString());
        assertThatThrownBy(() -> readDpoObjective("dpo.reference=other", "dpo.keep_reference=false"))
                .hasMessageContaining("workers on other machines receive only the run's initial model")
                .hasMessageContaining("Use keep_reference: true");
    }

    @Test
    void shouldRejectTokenMixingMoeForGrpoAndIsolatedPacking() throws Exception {
        ModelSpec softMoeModel = TestModels.small()
                .maxPositions(1024)
                .feedForward(FeedForwardSpec.steel(FeedForwardKind.SOFTMOE_V3, MlpKind.RAW, 64, 4, 2, 1))
                .build();
        Files.createDirectories(folder.resolve("start"));
        RecipeReader reader = new RecipeReader(path -> softMoeModel);
        String recipe =
                "kind: %s\nmodel: {init: start}\ndata: {train: [{path: rows.jsonl}]%s}\ntrain: {global_batch: 8}\n";

        assertThatThrownBy(() -> reader.read(recipe.formatted("grpo", ""), "r", folder, Overrides.none()))
                .hasMessageContaining("generation would not match the model that is trained");
        assertThatThrownBy(
                        () -> reader.read(recipe.formatted("sft", ", packing: apart"), "r", folder, Overrides.none()))
                .hasMessageContaining("an example would see its neighbours");
        assertThat(reader.read(recipe.formatted("sft", ""), "r", folder, Overrides.none())
                        .spec()
                        .kind())
                .isEqualTo(RunKind.SFT);
    }

    @Test
    void shouldReadAnObjectiveFromOptionsAlone() {
        ObjectiveSpec.Grpo grpo = RecipeReader.objective(RunKind.GRPO, List.of("grpo.clip=0.3", "grpo.mean=sequence"))
                .grpo();

        assertThat(grpo.clip()).isEqualTo(0.3);
        assertThat(grpo.mean()).isEqualTo(ObjectiveSpec.Mean.SEQUENCE);
        assertThat(grpo.kl()).isEqualTo(0.001);
        assertThatThrownBy(() -> RecipeReader.objective(RunKind.DPO, List.of("dpo.bta=1")))
                .hasMessageContaining("Did you mean dpo.beta?");
    }
}
