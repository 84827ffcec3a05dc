package org.steelworks.checkpoint.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.checkpoint.bucket.BucketGroup;
import org.steelworks.checkpoint.format.StatePart;
import org.steelworks.checkpoint.policy.RecoveryRule;
import org.steelworks.checkpoint.testkit.CrashingStore;
import org.steelworks.checkpoint.testkit.PowerCut;
import org.steelworks.checkpoint.testkit.SampleState;
import org.steelworks.core.testkit.Faults;

/**
 * Tests checkpoint crash safety by simulating a power cut at every I/O operation of a save. Either the old or the new
 * checkpoint must survive.
 */
class CheckpointCrashTest {
    private static final List<String> MEMBERS = List.of("a/w0", "b/w0");
    private static final RecoveryRule.Requirements REQUIREMENTS =
            new RecoveryRule.Requirements(SampleState.RECIPE, SampleState.FINGERPRINT, 0, false);

    private static void save(CrashingStore store, long step, int keep) throws IOException {
        List<BucketGroup> groups = SampleState.write(store, step, SampleState.TINY, MEMBERS);
        new CheckpointPublisher(store, keep).publish(SampleState.metadata(step, SampleState.TINY), groups);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    @Faults({8, 9, 14})
    void shouldRecoverTheOldOrNewCheckpointAfterAPowerCutAtAnyOperation(long seed) throws IOException {
        boolean finished = false;
        int oldCheckpointCount = 0;
        int newCheckpointCount = 0;
        for (long k = 1; !finished; k++) {
            CrashingStore before = new CrashingStore(seed * 1000 + k);
            save(before, 10, 1);
            before.cutPowerAt(k);
            try {
                save(before, 20, 1);
                finished = true;
            } catch (PowerCut cut) {
                assertThat(before.isDead()).isTrue();
            }

            CrashingStore after = before.reopen();
            long step = recoverAndVerifyStep(after);
            assertThat(step).as("seed %d, cut at operation %d", seed, k).isIn(10L, 20L);
            if (finished) {
                assertThat(step).isEqualTo(20);
            }
            oldCheckpointCount += step == 10 ? 1 : 0;
            newCheckpointCount += step == 20 ? 1 : 0;

            new CheckpointCatalog(after).clearTemporary(Long.MAX_VALUE);
            save(after, 20, 1);
            assertThat(after.list("")).containsExactly("step-00000020");
            assertThat(recoverAndVerifyStep(after)).isEqualTo(20);
        }
        assertThat(oldCheckpointCount)
                .as("power cuts that recovered the old checkpoint")
                .isGreaterThan(20);
        assertThat(newCheckpointCount)
                .as("power cuts that recovered the new checkpoint")
                .isGreaterThan(2);
    }

    @Test
    @Faults(14)
    void shouldFallBackToThePreviousCheckpointWhenFsyncWasIgnored() throws IOException {
        int tornCount = 0;
        for (long seed = 0; seed < 500; seed++) {
            CrashingStore before = new CrashingStore(seed);
            save(before, 10, 2);
            save(before, 20, 2);
            before.ignoreSyncs();
            save(before, 30, 2);

            CrashingStore after = before.reopen();
            CheckpointCatalog.Recovery recovery = new CheckpointCatalog(after).recover(REQUIREMENTS, Long.MAX_VALUE);
            assertThat(recovery.checkpoint().manifest().facts().step())
                    .as("seed %d", seed)
                    .isEqualTo(20);
            if (after.exists("step-00000030")) {
                tornCount++;
                assertThat(recovery.reason().english()).contains("skipped step").contains("30");
            }
            new CheckpointCatalog(after).clearTemporary(Long.MAX_VALUE);
            save(after, 30, 2);
            assertThat(recoverAndVerifyStep(after)).isEqualTo(30);
        }
        assertThat(tornCount).as("checkpoints published with unsynced data").isGreaterThan(100);
    }

    private static long recoverAndVerifyStep(CrashingStore store) throws IOException {
        CheckpointCatalog.Recovery recovery = new CheckpointCatalog(store).recover(REQUIREMENTS, Long.MAX_VALUE);
        assertThat(recovery.checkpoint()).as(recovery.reason().english()).isNotNull();
        assertThat(recovery.reason().english()).doesNotContain("skipped step");
        long step = recovery.checkpoint().manifest().facts().step();
        ByteBuffer out = ByteBuffer.allocate(4).order(ByteOrder.LITTLE_ENDIAN);
        try (StateReader reader = new StateReader(recovery.checkpoint())) {
            reader.read(recovery.checkpoint().manifest().parameter("lm_head.weight"), StatePart.WEIGHTS, 3, out);
        }
        assertThat(out.getFloat(0)).isEqualTo(SampleState.value(step, 3, 3, StatePart.WEIGHTS));
        return step;
    }

    @Test
    @Faults(48)
    void shouldKeepTheOldCheckpointAndAllowARetryWhenTheDiskIsFull() throws IOException {
        CrashingStore store = new CrashingStore(3);
        save(store, 10, 1);
        long checkpointBytes = store.usedBytes();
        for (long freeBytes = 0; freeBytes < checkpointBytes; freeBytes += 97) {
            store.limitBytes(checkpointBytes + freeBytes);
            assertThatThrownBy(() -> save(store, 20, 1))
                    .as("%d bytes free", freeBytes)
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("No space left");
            assertThat(recoverAndVerifyStep(store)).isEqualTo(10);
            new CheckpointPublisher(store, 1).discard(20);
        }

        store.limitBytes(Long.MAX_VALUE);
        save(store, 20, 1);
        assertThat(recoverAndVerifyStep(store)).isEqualTo(20);
    }
}
