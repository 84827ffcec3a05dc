package org.steelworks.ops.cli.trust;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.format.ManifestCodec;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.spec.OptimizerName;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.TinyRun;

/** Tests {@code ledger verify}, which recomputes a two-worker run on one device. */
@Timeout(900)
class LedgerCommandSystemTest {
    private static final int STEPS = 30;

    @TempDir
    private Path folder;

    private Path run;

    @Test
    void shouldRecomputeStepsAndCompareThemWithTheLedger() throws IOException {
        run = folder.resolve("run");
        CliRun train = CliRun.of(
                "train",
                TinyRun.write(folder, STEPS),
                "--dir",
                run,
                "--workers",
                2,
                "--set",
                "checkpoint.every_steps=10",
                "--set",
                "checkpoint.keep=2");
        assertThat(train.exitCode()).as(train.err()).isZero();

        CliRun allSteps = verify();
        assertThat(allSteps.exitCode()).as(allSteps.err()).isZero();
        assertThat(allSteps.out()).contains("steps 1 to 30 repeat the ledger, computed from step 0");
        CliRun fromCheckpoint = verify("--from", 25);
        assertThat(fromCheckpoint.exitCode()).as(fromCheckpoint.err()).isZero();
        assertThat(fromCheckpoint.out()).contains("steps 25 to 30 repeat the ledger, computed from step 20");
        CliRun withoutCheckpoint = verify("--from", 15, "--to", 16);
        assertThat(withoutCheckpoint.exitCode()).as(withoutCheckpoint.err()).isZero();
        assertThat(withoutCheckpoint.err())
                .contains("no usable checkpoint of step 14 or before")
                .contains("step 1");

        assertInvalidArgumentsRejected();
        assertMismatchesReported();
        assertFingerprintChangeReported();
    }

    @Test
    void shouldVerifyADataMixtureAndDetectEditedMixtureWeights() throws IOException {
        Path recipe = TinyRun.writeMixture(folder, 15);
        run = folder.resolve("mixed");
        CliRun train = CliRun.of("train", recipe, "--dir", run, "--workers", 1, "--set", "checkpoint.every_steps=10");
        assertThat(train.exitCode()).as(train.err()).isZero();

        CliRun allSteps = verify();
        assertThat(allSteps.exitCode()).as(allSteps.err()).isZero();
        CliRun fromCheckpoint = verify("--from", 12);
        assertThat(fromCheckpoint.out())
                .as(fromCheckpoint.err())
                .contains("steps 12 to 15 repeat the ledger, computed from step 10");

        // Editing the mixture in the recorded recipe changes both the samples and the recipe digest.
        Path resolved = run.resolve("recipe.resolved.yaml");
        Files.writeString(resolved, Files.readString(resolved).replace("weight: 2.0", "weight: 3.0"));
        CliRun other = verify("--from", 12);
        assertThat(other.exitCode()).as(other.out()).isEqualTo(1);
        assertThat(other.err())
                .contains("no usable checkpoint of step 11 or before")
                .contains("step 12 does not repeat the ledger");
    }

    private void assertInvalidArgumentsRejected() {
        assertThat(verify("--from", 0).exitCode()).isEqualTo(2);
        assertThat(verify("--from", 9, "--to", 8).exitCode()).isEqualTo(2);
        CliRun outOfRange = verify("--to", 31);
        assertThat(outOfRange.exitCode()).isEqualTo(2);
        assertThat(outOfRange.err()).contains("steps 1 to 31").contains("steps 1 to 30");
        assertThat(CliRun.of("ledger", "verify", folder.resolve("none")).exitCode())
                .isEqualTo(4);
        CliRun noRun = CliRun.of("ledger", "verify", folder);
        assertThat(noRun.exitCode()).isEqualTo(4);
        assertThat(noRun.err()).contains("ledger.jsonl");
        assertThat(CliRun.of("ledger").exitCode()).isEqualTo(2);
    }

    /** Corrupts the gradient digest of step 25 and the outcome of step 30, and checks that both are reported. */
    private void assertMismatchesReported() throws IOException {
        Path ledger = run.resolve("ledger.jsonl");
        List<String> lines = new ArrayList<>(Files.readAllLines(ledger));
        String line = lines.get(24);
        String digest = line.replaceAll(".*\"gradient\":\"([0-9a-f]{32})\".*", "$1");
        String altered = digest.substring(0, 31) + (digest.charAt(31) == '0' ? '1' : '0');
        lines.set(24, line.replace(digest, altered));
        Files.write(ledger, lines);

        CliRun mismatch = verify("--from", 21);
        assertThat(mismatch.exitCode()).isEqualTo(1);
        assertThat(mismatch.err())
                .contains("step 25 does not repeat the ledger: gradient digest was " + altered + ", now " + digest);
        assertThat(mismatch.out()).isEmpty();
        CliRun afterMismatch = verify("--from", 26);
        assertThat(afterMismatch.exitCode()).as(afterMismatch.err()).isZero();
        assertThat(afterMismatch.err()).contains("before the range: step 25 does not repeat the ledger");
        assertThat(verify("--from", 21, "--to", 24).exitCode()).isZero();

        lines.set(29, lines.get(29).replace("\"applied\"", "\"skipped\""));
        Files.write(ledger, lines);
        CliRun outcome = verify("--from", 30);
        assertThat(outcome.exitCode()).isEqualTo(1);
        assertThat(outcome.err()).contains("step 30 does not repeat the ledger: outcome was skipped, now applied");
    }

    private void assertFingerprintChangeReported() throws IOException {
        Path recipe = run.resolve("recipe.resolved.yaml");
        String text = Files.readString(recipe);
        assertThat(text).contains("threads_per_worker: 1");
        Files.writeString(recipe, text.replace("threads_per_worker: 1", "threads_per_worker: 2"));

        CliRun editedThreadCount = verify("--from", 21, "--to", 22);
        assertThat(editedThreadCount.exitCode()).as(editedThreadCount.err()).isZero();
        assertThat(editedThreadCount.err())
                .as("a replay uses the threads of its chapter")
                .doesNotContain("fingerprint");

        overwriteCpuVendor(run.resolve("checkpoints/step-00000020").resolve(Manifest.FILE));
        overwriteCpuVendor(run.resolve("checkpoints/step-00000030").resolve(Manifest.FILE));
        assertThat(verify("--from", 21, "--to", 22).err())
                .contains("fingerprint item 'cpu.vendor'", "the run has 'Other'", "bits may differ");
    }

    private static void overwriteCpuVendor(Path file) throws IOException {
        Manifest manifest = ManifestCodec.parse(Files.readAllBytes(file), file.toString());
        CheckpointMetadata metadata = manifest.facts();
        Map<String, String> items = new HashMap<>(metadata.fingerprint().items());
        items.put("cpu.vendor", "Other");
        CheckpointMetadata other = new CheckpointMetadata(
                metadata.recipeDigest(),
                new Fingerprint(items),
                metadata.step(),
                metadata.appliedSteps(),
                metadata.dataLedger(),
                metadata.nextSample(),
                metadata.model(),
                metadata.tokenizerDigest(),
                metadata.base(),
                OptimizerName.ADAMW);
        Files.write(file, ManifestCodec.write(Manifest.of(other, manifest.buckets())));
    }

    private CliRun verify(Object... options) {
        List<Object> arguments = new ArrayList<>(List.of("ledger", "verify", run));
        arguments.addAll(List.of(options));
        return CliRun.of(arguments.toArray());
    }
}
