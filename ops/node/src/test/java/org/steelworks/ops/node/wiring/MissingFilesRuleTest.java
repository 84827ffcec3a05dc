package org.steelworks.ops.node.wiring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.recipe.RecipeProblem;
import org.steelworks.core.recipe.RecipeProblem.Code;

class MissingFilesRuleTest {
    private static final List<RecipeFiles.Missing> MISSING = List.of(
            new RecipeFiles.Missing(
                    new RecipeProblem(Code.CONTRADICTION, "r:4", "model.init", "there is no /m", "Correct it"), false),
            new RecipeFiles.Missing(
                    new RecipeProblem(Code.CONTRADICTION, "r:6", "data.train[0].path", "there is no /数", "Pack"),
                    true));

    @Test
    void shouldRefuseAllMissingFilesOnASingleNode() {
        var decision = new MissingFilesRule("node-1", false, false).decide(MISSING);

        assertThat(decision.missing())
                .containsExactly(
                        "r:4: model.init: there is no /m. Correct it", "r:6: data.train[0].path: there is no /数. Pack");
        assertThat(decision.unchecked()).isEmpty();
    }

    @Test
    void shouldTolerateMissingDataIfADataNodeMayHaveIt() {
        var decision = new MissingFilesRule("node-1", true, false).decide(MISSING);

        assertThat(decision.missing()).containsExactly("r:4: model.init: there is no /m. Correct it");
        assertThat(decision.unchecked())
                .containsExactly("data.train[0].path: there is no /数 on node-1; another node must have it");
    }

    @Test
    void shouldTolerateAllMissingFilesIfThereAreOtherControlNodes() {
        assertThat(new MissingFilesRule("node-1", true, true).decide(MISSING).missing())
                .isEmpty();
    }
}
