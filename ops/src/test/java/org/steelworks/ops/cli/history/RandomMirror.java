package org.steelworks.ops.cli.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.s3.S3Url;
import org.steelworks.core.spec.CheckpointSpec;
import org.steelworks.ops.cli.S3Commands;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.remote.s3.MemoryS3;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.transfer.mirror.MirrorInvariants;

/**
 * The mirror of a {@link RandomRunHistory}. Before the run trains on, it destroys local checkpoints. The run must then
 * resume from the mirror, and keep the {@link MirrorInvariants}.
 */
final class RandomMirror implements AutoCloseable {
    private final MemoryS3 server = new MemoryS3();
    private final SplittableRandom random;
    private final S3Commands steel;
    private final List<String> log;
    private MirrorInvariants invariants;

    RandomMirror(SplittableRandom random, Path folder, List<String> log) {
        this.random = random;
        this.steel = new S3Commands(server.environment(), folder);
        this.log = log;
    }

    /** Runs {@code train}, {@code fork} or {@code continue}. The first two get a new mirror. */
    void train(Path run, long lastStep, Object... command) throws IOException, InterruptedException {
        List<Object> arguments = new ArrayList<>(List.of(command));
        String expectedOutput = "Done: step " + lastStep;
        if (!command[0].equals("continue")) {
            S3Url url = new S3Url(
                    List.of("plain", "oss", "ceph").get(random.nextInt(3)),
                    run.getFileName().toString());
            invariants = new MirrorInvariants(server, url);
            arguments.add("--set=checkpoint.mirror=" + url);
        } else if (spec(run).mirror() != null) {
            loseCheckpoints(run);
            expectedOutput = "step " + invariants.steps().last() + " was restored";
        }
        log.add("steel " + arguments.stream().map(String::valueOf).collect(Collectors.joining(" ")));
        String output = steel.runExpectingSuccess(arguments.toArray());
        assertThat(output).contains(expectedOutput).doesNotContain("set aside");
        if (command[0].equals("continue")) {
            assertThat(output).doesNotContain("computed again");
        }
        // A run that had finished before it got the key has no mirror in its recipe.
        if (spec(run).mirror() != null) {
            invariants.check(spec(run).keep(), spec(run).keepEvery());
            assertThat(invariants.steps().last()).isEqualTo(lastStep);
        }
    }

    /** Asserts that the mirror alone has the run's final state and its ledger. */
    void assertRestores(Path run) throws IOException, InterruptedException {
        if (spec(run).mirror() != null) {
            Path copy = steel.dir().resolve("restored");
            steel.runExpectingSuccess("checkpoint", "restore", spec(run).mirror(), "--dir", copy);
            assertThat(Steel.hash(copy)).isEqualTo(Steel.hash(run));
            assertThat(copy.resolve("ledger.jsonl")).hasSameBinaryContentAs(run.resolve("ledger.jsonl"));
        }
    }

    private void loseCheckpoints(Path run) throws IOException {
        Path newest = run.resolve("checkpoints")
                .resolve(CheckpointMetadata.folder(invariants.steps().last()));
        if (random.nextInt(3) == 0) {
            log.add("damage " + newest);
            MirrorInvariants.damage(newest);
        } else {
            Path lost = random.nextBoolean() ? newest : newest.getParent();
            log.add("delete " + lost);
            Disk.delete(lost);
        }
    }

    private static CheckpointSpec spec(Path run) {
        return RecipeReader.checkpoints(run.resolve(RunFolder.RECIPE), new Overrides(List.of(), Map.of()), run)
                .get(run);
    }

    @Override
    public void close() {
        server.close();
    }
}
