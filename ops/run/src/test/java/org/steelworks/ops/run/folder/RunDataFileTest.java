package org.steelworks.ops.run.folder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.ops.run.folder.DataFiles.addition;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.ledger.Segment;
import org.steelworks.core.ledger.WeightChange;
import org.steelworks.core.run.RunStorage.DataChangeSummary;
import org.steelworks.data.growth.Addition;
import org.steelworks.data.growth.DataChange;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.data.growth.InvalidMixture;
import org.steelworks.data.shard.format.InvalidShard;

class RunDataFileTest {
    @TempDir
    Path dir;

    @Test
    void shouldKeepAdditionsThroughARestart() throws IOException {
        RunDataFile data = DataFiles.singleSet(dir);
        data.begin();
        data.add(addition('b', 4));
        assertThat(data.ledger().blocks())
                .as("pending shards are not used for training")
                .isEqualTo(20);

        RunDataFile reopened = DataFiles.open(dir, stored());
        reopened.begin();
        assertThat(reopened.record().hasPending()).isTrue();
        DataChangeSummary summary = reopened.schedulePending(new DataPlace(2, 7), 0);

        assertThat(summary)
                .isEqualTo(new DataChangeSummary(
                        "from step 3 on: segment 1 begins at sample 16: 4 new blocks permuted together with 4"
                                + " blocks not trained yet",
                        ""));
        RunDataFile reopenedAgain = DataFiles.open(dir, stored());
        assertThat(reopenedAgain.ledger()).isEqualTo(reopened.ledger());
        assertThat(reopenedAgain.record().place()).isEqualTo(new DataPlace(2, 7));
        assertThat(reopenedAgain.record().hasPending()).isFalse();
        assertThat(reopenedAgain.initialLedger().blocks()).isEqualTo(20);
    }

    @Test
    void shouldScheduleChangesAfterTheLastRecordedStep() throws IOException {
        RunDataFile data = DataFiles.singleSet(dir);
        data.begin();
        data.add(addition('b', 4));
        data.add(addition('c', 6));

        data.schedulePending(new DataPlace(1, 3), 5);

        assertThat(data.record().place()).isEqualTo(new DataPlace(5, 3));
        assertThat(data.ledger().sets().get(0).segments())
                .extracting(Segment::firstSample)
                .containsExactly(0L, 40L, 40L);
        data.add(addition('d', 1));
        data.schedulePending(new DataPlace(2, 4), 2);
        assertThat(data.record().place())
                .as("a change is never scheduled before earlier changes")
                .isEqualTo(new DataPlace(5, 4));
        assertThat(data.schedulePending(new DataPlace(9, 5), 9)).isEqualTo(new DataChangeSummary("", ""));
    }

    @Test
    void shouldRejectDuplicatesOfActiveOrPendingShards() throws IOException {
        RunDataFile data = DataFiles.singleSet(dir);
        data.begin();
        data.add(addition('b', 4));

        assertThatThrownBy(() -> data.add(addition('a', 20)))
                .isInstanceOf(InvalidShard.class)
                .hasMessageContaining("shards/a.bin has the same content");
        assertThatThrownBy(() -> data.add(addition('b', 4)))
                .isInstanceOf(InvalidShard.class)
                .hasMessageContaining("shards/b.bin has the same content");
        assertThat(RunDataFile.read(dir)).isEqualTo(data.record());
        assertThat(data.record().changes()).hasSize(1);
    }

    @Test
    void shouldKeepMixtureChangesAcrossARestart() throws IOException {
        RunDataFile data = DataFiles.mixture(dir);
        data.begin();
        String initialLedger = data.ledger().toCanonicalJson();
        assertThat(data.changeMixture(Map.of(1, 2.0)).weights())
                .as("set 0 keeps the weight of the recipe")
                .containsExactly(1.0, 2.0);
        assertThat(data.ledger().toCanonicalJson())
                .as("pending weights do not change the ledger")
                .isEqualTo(initialLedger);

        RunDataFile reopened = DataFiles.open(dir, stored());
        reopened.begin();
        assertThat(reopened.changeMixture(Map.of(0, 0.0)).weights())
                .as("set 1 keeps its pending weight")
                .containsExactly(0.0, 2.0);
        reopened.add(new Addition(1, List.of("/shards/c"), List.of(DataFiles.shard('c', 4)), null));
        DataChangeSummary summary = reopened.schedulePending(new DataPlace(3, 7), 2);

        assertThat(summary)
                .isEqualTo(new DataChangeSummary(
                        "from step 4 on: segment 2 begins at sample 8 of set 1: 4 new blocks permuted together with 4"
                                + " blocks not trained yet",
                        "from step 4 on: sets are drawn as 1 : 2 from sample 24 of the run on; sets are drawn as 0 : 1"
                                + " from sample 24 of the run on"));
        assertThat(reopened.ledger().changes()).containsExactly(new WeightChange(24, List.of(0L, 1L)));
        RunDataFile reopenedAgain = DataFiles.open(dir, stored());
        assertThat(reopenedAgain.record()).isEqualTo(reopened.record());
        assertThat(reopenedAgain.ledger()).isEqualTo(reopened.ledger());
        assertThat(reopenedAgain.ledger().usedBefore(24).toCanonicalJson()).isEqualTo(initialLedger);
        assertThat(reopenedAgain.record().changes())
                .extracting(DataChange::place)
                .containsOnly(new DataPlace(3, 7));
    }

    @Test
    void shouldRejectUnchangedOrInvalidWeights() throws IOException {
        RunDataFile data = DataFiles.mixture(dir);
        data.begin();

        assertRejected(data, Map.of(0, 2.0, 1, 1.0), "draws its sets as 2 : 1 already");
        data.changeMixture(Map.of(0, 2.0));
        assertRejected(data, Map.of(0, 4.0, 1, 1.0), "draws its sets as 4 : 1 already");
        assertRejected(data, Map.of(0, -1.0), "-1.0 is not a finite number of at least 0");
        assertRejected(data, Map.of(0, Double.NaN), "NaN is not a finite number");
        assertRejected(data, Map.of(0, 0.0, 1, 0.0), "all weights are 0");
        assertRejected(data, Map.of(0, 1e-30), "cannot be expressed as a ratio of whole numbers");
        assertThat(RunDataFile.read(dir)).isEqualTo(data.record());
        assertThat(data.record().changes()).hasSize(1);
        RunDataFile singleSet = DataFiles.singleSet(dir.resolve("one"));
        assertRejected(singleSet, Map.of(0, 2.0), "one shard set");
    }

    private static void assertRejected(RunDataFile data, Map<Integer, Double> weights, String message) {
        assertThatThrownBy(() -> data.changeMixture(weights))
                .isInstanceOf(InvalidMixture.class)
                .hasMessageContaining(message);
    }

    @Test
    void shouldChangeTheWeightsOfAStoppedRun() throws IOException {
        DataFiles.mixture(dir).begin();
        DataFiles.mixture(dir).changeMixtureOfStopped(Map.of(1, 3.0));
        DataFiles.mixture(dir).addToStopped(addition('d', 4));
        assertThat(DataFiles.mixture(dir).changeMixtureOfStopped(Map.of(0, 0.0)).weights())
                .as("includes changes written by other instances")
                .containsExactly(0.0, 3.0);
        assertThat(stored().changes())
                .extracting(change -> change.getClass().getSimpleName())
                .containsExactly("MixtureChange", "Addition", "MixtureChange");
        try (FolderLock lock = FolderLock.acquire(dir, 1, 0)) {
            assertThatThrownBy(() -> DataFiles.mixture(dir).changeMixtureOfStopped(Map.of(0, 9.0)))
                    .hasMessageContaining("steel data mix ID");
        }
    }

    @Test
    void shouldFailToStartIfDataWereAddedConcurrently() throws IOException {
        RunDataFile opened = DataFiles.singleSet(dir);
        opened.begin();
        DataFiles.singleSet(dir).addToStopped(addition('b', 4));

        assertThatThrownBy(opened::begin).hasMessageContaining("data.json").hasMessageContaining("resume the run");
    }

    @Test
    void shouldNotModifyTheFolderOfAnActiveRun() throws IOException {
        try (FolderLock lock = FolderLock.acquire(dir, 1, 0)) {
            assertThatThrownBy(() -> DataFiles.singleSet(dir).addToStopped(addition('b', 4)))
                    .hasMessageContaining(dir.toString())
                    .hasMessageContaining("steel data add ID");
        }
        assertThat(RunDataFile.read(dir)).isNull();
        DataFiles.singleSet(dir).addToStopped(addition('b', 4));
        assertThat(stored().hasPending()).isTrue();
        assertThat(Files.readString(dir.resolve(FolderLock.FILE)))
                .as("the fencing number stays")
                .startsWith("0000");
    }

    @Test
    void shouldExplainWhyACorruptFileIsInvalid() throws IOException {
        RunDataFile data = DataFiles.singleSet(dir);
        data.begin();
        Path file = dir.resolve(RunDataFile.FILE);
        String text = Files.readString(file);

        assertRejected(file, text.substring(0, text.length() / 2), "not valid JSON");
        assertRejected(file, "[".repeat(2000), "not valid JSON");
        assertRejected(file, text.replace("\"version\" : 1", "\"version\" : 2"), "version 2");
        assertRejected(file, text.replace("\"blocks\" : 20", "\"blocks\" : \"ten\""), "'blocks'");
        assertRejected(file, text.replace("aaaa", "xxxx"), "64 lower-case hex digits");
        String weights = "\"additions\" : [ {\"weights\" : [WEIGHTS], \"after_step\" : null} ]";
        String mixed = text.replace("\"additions\" : [ ]", weights);
        assertRejected(file, mixed.replace("WEIGHTS", "1, \"two\""), "'weights' has \"two\"");
        assertRejected(file, mixed.replace("WEIGHTS", "1, 2"), "new weights for 2 sets, but the run has 1");
        assertRejected(file, mixed.replace("WEIGHTS", "0"), "all weights are 0");
    }

    private void assertRejected(Path file, String text, String message) throws IOException {
        Files.writeString(file, text);
        assertThatThrownBy(() -> RunDataFile.read(dir))
                .isInstanceOf(InvalidShard.class)
                .hasMessageContaining(file.toString())
                .hasMessageContaining(message);
    }

    private DataRecord stored() throws IOException {
        return Objects.requireNonNull(RunDataFile.read(dir));
    }
}
