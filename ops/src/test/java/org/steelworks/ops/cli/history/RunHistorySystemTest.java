package org.steelworks.ops.cli.history;

import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that {@code ledger verify}, {@code export} and an unmodified fork agree after a random sequence of operations
 * on a run ({@link RandomRunHistory}). {@code steel.histories} sets the number of sequences, and
 * {@code steel.histories.first} the first seed, which defaults to {@code steel.seed}.
 *
 * <p>The short forms are {@code ForkChangesSystemTest} and {@code LedgerCommandSystemTest}.
 */
@Tag("long")
class RunHistorySystemTest {
    static LongStream seeds() {
        long first = Long.getLong("steel.histories.first", Long.getLong("steel.seed", 0));
        return LongStream.range(first, first + Long.getLong("steel.histories", 1));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Timeout(900)
    void verificationExportAndAnUnchangedForkAgree(long seed, @TempDir Path folder) throws InterruptedException {
        RandomRunHistory history = new RandomRunHistory(seed, folder);
        try (history) {
            history.runAndVerify();
        } catch (AssertionError | IOException | RuntimeException e) {
            throw new AssertionError(
                    "repeat with -Dsteel.histories.first=" + seed + " -Dsteel.histories=1: " + e.getMessage() + "\n"
                            + history,
                    e);
        }
    }
}
