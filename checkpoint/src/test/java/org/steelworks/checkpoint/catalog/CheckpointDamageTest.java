package org.steelworks.checkpoint.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.policy.RecoveryRule;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.checkpoint.testkit.SampleState;
import org.steelworks.core.testkit.Faults;
import org.steelworks.core.testkit.SeedExtension;

/**
 * Tests recovery when one file of the newest checkpoint is corrupt. Recovery must report that file and fall back to the
 * older checkpoint.
 */
@ExtendWith(SeedExtension.class)
@Faults({50, 51})
class CheckpointDamageTest {
    private static final int TRIAL_COUNT = Integer.getInteger("steel.damages", 3_000);
    private static final int SECTOR_BYTES = 512;
    private static final RecoveryRule.Requirements REQUIREMENTS =
            new RecoveryRule.Requirements(SampleState.RECIPE, SampleState.FINGERPRINT, 0, false);

    @TempDir
    Path folder;

    private CheckpointCatalog catalog;
    private Path newest;

    @BeforeEach
    void save() throws IOException {
        DirectoryStore store = new DirectoryStore(folder);
        for (long step : new long[] {10, 20}) {
            new CheckpointPublisher(store, 9)
                    .publish(
                            SampleState.metadata(step, SampleState.TINY),
                            SampleState.write(store, step, SampleState.TINY, List.of("a/w0", "b/w0")));
        }
        catalog = new CheckpointCatalog(store);
        newest = folder.resolve("step-00000020");
    }

    @Test
    void shouldReportAnyDamageAndUseTheOlderCheckpoint(Random random) throws IOException {
        List<String> names = List.of("manifest.json", "buckets-a-w0.safetensors", "buckets-b-w0.safetensors");
        for (int i = 0; i < TRIAL_COUNT; i++) {
            Path file = newest.resolve(names.get(random.nextInt(names.size())));
            byte[] original = Files.readAllBytes(file);

            String damage = damage(file, original, random);
            assertSkipped(file, "damage " + i + ", " + damage);

            Files.write(file, original);
        }
        assertThat(catalog.recover(REQUIREMENTS, Long.MAX_VALUE).checkpoint().name())
                .isEqualTo(newest.toString());
    }

    private void assertSkipped(Path file, String damage) throws IOException {
        CheckpointCatalog.Recovery recovery = catalog.recover(REQUIREMENTS, Long.MAX_VALUE);
        assertThat(recovery.checkpoint()).as(damage + ": " + recovery.reason()).isNotNull();
        assertThat(recovery.checkpoint().manifest().facts().step()).as(damage).isEqualTo(10);
        assertThat(recovery.reason().english()).as(damage).contains("skipped step 20: ", file.toString());
    }

    /** Damages a file and returns a description of the damage. */
    private static String damage(Path file, byte[] original, Random random) throws IOException {
        int kind = random.nextInt(20);
        if (kind == 0) {
            Files.delete(file);
            return file + " removed";
        }
        if (kind < 5) {
            int length = kind == 1 ? 0 : random.nextInt(original.length);
            Files.write(file, Arrays.copyOf(original, length));
            return file + " cut to " + length + " bytes";
        }
        byte[] corrupted = original.clone();
        // Repeat until the content changes: flips can cancel out, and a zeroed sector may already have been zero.
        while (Arrays.equals(corrupted, original)) {
            if (kind == 5) {
                int start = random.nextInt(original.length);
                Arrays.fill(corrupted, start, Math.min(original.length, start + SECTOR_BYTES), (byte) 0);
            } else {
                int flips = kind < 15 ? 1 : 2 + random.nextInt(30);
                random.ints(flips, 0, 8 * corrupted.length).forEach(bit -> corrupted[bit / 8] ^= (byte) (1 << bit % 8));
            }
        }
        Files.write(file, corrupted);
        return file + " changed from byte " + Arrays.mismatch(original, corrupted) + " on";
    }
}
