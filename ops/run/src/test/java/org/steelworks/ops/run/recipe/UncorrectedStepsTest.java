package org.steelworks.ops.run.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.ops.platform.version.BuildsFile;

/** The fingerprints are those of a CPU with the fault, whatever CPU runs the test. */
class UncorrectedStepsTest {
    private static final Fingerprint STORED =
            new Fingerprint(Map.of("device", "cpu", "precision", "bf16-mixed", "cpu.vector", "avx2 avx512_bf16"));
    private static final ModelSpec MODEL =
            ModelConfigReader.read("{\"model_type\": \"llama\", \"num_hidden_layers\": 1}", "config.json");

    @TempDir
    Path run;

    private static Fingerprint corrected() {
        Map<String, String> items = new HashMap<>(STORED.items());
        items.put(Fingerprint.CORRECTION, "upcast");
        return new Fingerprint(items);
    }

    /** @param builds entries such as {@code 0.3.0@0}, with spaces between them. Others are written as they are */
    private void writeBuilds(String builds) throws IOException {
        Files.writeString(
                run.resolve(BuildsFile.FILE),
                builds.replace(' ', '\n').replaceAll("(.*)@(.*)", "{\"steel\":\"$1\",\"after_step\":$2}"));
    }

    private static Optional<String> warning(Path run, Fingerprint recorded, int rank) throws IOException {
        ModelSpec model = MODEL.withLora(LoraSpec.allLinear(MODEL, rank, 2));
        return UncorrectedSteps.of(run).flatMap(steps -> steps.warning(Chapter.first(recorded), model));
    }

    @ParameterizedTest
    @CsvSource({
        "0.3.0@0 0.5.0@40, Such a release trained this run up to step 40. Train again",
        "0.3.0@0 0.4.0@20 0.5.0@40, Such a release trained this run up to step 20. Train again",
        "0.4.0-SNAPSHOT@0 0.5.0@40, Such a release trained this run up to step 40. Train again",
        "0.5.0@40, If such a release trained this run on such a CPU before step 41",
        "0.4.0@0 damaged 0.5.0@40, If such a release trained this run on such a CPU before step 41"
    })
    void shouldSayWhatWasWrongAndWhatToDo(String builds, String expected) throws IOException {
        writeBuilds(builds);

        assertThat(warning(run, STORED, 1).orElseThrow()).contains("wrong bf16 gradients", expected);
        assertThat(warning(run, STORED, 2)).isEmpty();
        assertThat(warning(run, corrected(), 1)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0.4.0@0 0.5.0@40, false", "0.10.0@0, false", "0.3.0@0 0.5.0@0, true"})
    void shouldNotWarnIfCorrectedReleasesComputedTheWeights(String builds, boolean ledgerMayDiffer) throws IOException {
        writeBuilds(builds);

        assertThat(warning(run, STORED, 1)).isEmpty();
        assertThat(UncorrectedSteps.of(run).isPresent()).isEqualTo(ledgerMayDiffer);
    }

    @Test
    void shouldExplainOnlyAReplayOfTheEarlierStepsWithTheCorrection() throws IOException {
        writeBuilds("0.3.0@0 0.4.0@20");
        Optional<Fingerprint> stored = Optional.of(STORED);

        assertThat(UncorrectedSteps.inReplay(run, 10, stored, corrected())
                        .orElseThrow()
                        .explanation())
                .contains("Such a release computed these steps", "no device is at fault");
        assertThat(UncorrectedSteps.inReplay(run, 20, stored, corrected())).isEmpty();
        assertThat(UncorrectedSteps.inReplay(run, 10, stored, STORED)).isEmpty();
        assertThat(UncorrectedSteps.inReplay(run, 10, Optional.of(corrected()), corrected()))
                .isEmpty();
    }

    @Test
    void shouldJudgeAForkByTheBuildsOfItsInheritedSteps(@TempDir Path fork) throws IOException {
        writeBuilds("0.4.0@0 0.3.0@20");

        BuildsFile.inherit(run, 20, fork);
        BuildsFile.record(fork, 20);
        assertThat(UncorrectedSteps.of(fork)).isEmpty();

        BuildsFile.inherit(run, 30, fork);
        BuildsFile.record(fork, 30);
        assertThat(UncorrectedSteps.of(fork)).contains(new UncorrectedSteps(30, true));
    }
}
