package org.steelworks.ops.run.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.testkit.ActorKits;

/**
 * Runs {@code -Dsteel.lives=N} random scenarios with a growing corpus. A failure reports its seed, and
 * {@code -Dsteel.seed=N} reruns only that scenario. With both properties, the series starts at that seed.
 */
class GrowingCorpusScenarioTest {
    private static final long FIRST_SEED = Long.getLong("steel.seed", 0);
    private static final int SCENARIO_COUNT =
            Integer.getInteger("steel.lives", Long.getLong("steel.seed") == null ? 4 : 1);

    private static ActorTestKit kit;

    @TempDir
    Path dir;

    @BeforeAll
    static void startKit() {
        kit = ActorKits.create();
    }

    @AfterAll
    static void stopKit() {
        kit.shutdownTestKit();
    }

    @Test
    void shouldTrainEachSampleOncePerEpochDespiteCrashesAndDataChanges() throws Exception {
        for (long seed = FIRST_SEED; seed < FIRST_SEED + SCENARIO_COUNT; seed++) {
            Path folder = Files.createDirectories(dir.resolve("seed-" + seed));
            try (GrowingCorpusScenario run = new GrowingCorpusScenario(seed, folder, kit)) {
                run.runScenario();
                run.check();
            } catch (Exception | AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
        if (SCENARIO_COUNT > 1) {
            assertThat(GrowingCorpusScenario.EVENT_COUNTS)
                    .containsOnlyKeys(
                            "a set rests",
                            "added and mixed at once",
                            "added while it was running",
                            "added while it was stopped",
                            "kill",
                            "killed before the data had their place",
                            "mixed while it was running",
                            "mixed while it was stopped",
                            "refused a recipe with another mixture",
                            "refused an altered shard",
                            "refused what it had",
                            "steps computed again",
                            "stop");
            assertThat(GrowingCorpusScenario.EVENT_COUNTS.values()).allMatch(count -> count > SCENARIO_COUNT / 4);
        }
    }
}
