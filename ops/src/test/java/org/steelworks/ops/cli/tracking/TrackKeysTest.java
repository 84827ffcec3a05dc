package org.steelworks.ops.cli.tracking;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.run.recipe.RunRecipes;

class TrackKeysTest {
    @TempDir
    private Path dir;

    @Test
    void shouldLeaveTheSpecAndTheFixedKeysUnchanged() throws IOException {
        Path file = TinyRun.write(dir, 2);
        RecipeReader reader = RunRecipes.reader();
        Recipe plain = reader.read(file, Overrides.none());
        Recipe tracked = reader.read(
                file, new Overrides(List.of("track.mlflow=http://127.0.0.1:5000", "track.experiment=x"), Map.of()));

        assertThat(plain.resolvedYaml()).doesNotContain("track:");
        assertThat(tracked.spec()).isEqualTo(plain.spec());
        assertThat(reader.fixedKeys(tracked.resolvedYaml(), "recipe", dir))
                .isEqualTo(reader.fixedKeys(plain.resolvedYaml(), "recipe", dir));
    }

    @ParameterizedTest
    @CsvSource({
        "http://ada:sesame@host, MLFLOW_TRACKING_PASSWORD",
        "host:5000, not an http",
        "file:///mlruns, not an http",
        "http://host:99999, not an http",
        "http://host/#/experiments/1, after ? or #"
    })
    void shouldRefuseAWrongUrlWithoutItsPassword(String url, String problem) {
        assertThatThrownBy(() -> RunRecipes.reader()
                        .read(TinyRun.write(dir, 2), new Overrides(List.of("track.mlflow=" + url), Map.of())))
                .hasMessageContainingAll("track.mlflow", problem)
                .hasMessageNotContaining("sesame");
    }
}
