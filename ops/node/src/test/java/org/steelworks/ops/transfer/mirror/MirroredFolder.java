package org.steelworks.ops.transfer.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.format.ManifestCodec;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.s3.S3Url;
import org.steelworks.core.spec.CheckpointSpec;
import org.steelworks.ops.remote.s3.MemoryS3;
import org.steelworks.ops.remote.s3.S3Settings;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.testkit.TinyModel;

/** A run folder with real checkpoints and an abridged ledger, and the operations of its mirror. */
record MirroredFolder(Mirror mirror, S3Settings settings) {
    static MirroredFolder of(MemoryS3 server, S3Url url, Path dir, JobOwner submitter) {
        return new MirroredFolder(
                new Mirror(url, dir, dir.resolve("checkpoints"), Duration.ofMinutes(1), submitter), server.settings());
    }

    Path ledger() {
        return mirror.dir().resolve("ledger.jsonl");
    }

    Path checkpoint(long step) {
        return mirror.checkpoints().resolve(CheckpointMetadata.folder(step));
    }

    CheckpointCatalog catalog() throws IOException {
        return new CheckpointCatalog(new DirectoryStore(Files.createDirectories(mirror.checkpoints())));
    }

    /** Records and saves steps. {@code history} tells recomputed steps apart, in the place of the recipe's digest. */
    MirroredFolder train(String history, long... steps) throws IOException {
        for (long step : steps) {
            save(history, step);
            append("{'step':" + step + ",'gradient':'" + history + "'}");
        }
        return this;
    }

    void save(String history, long step) throws IOException {
        Path scratch = mirror.dir().resolveSibling("scratch");
        if (!Files.exists(scratch)) {
            TinyModel.writeRun(scratch, 1);
        }
        Path template = scratch.resolve("checkpoints/step-00000001");
        Manifest manifest =
                CheckpointFolder.open(new DirectoryStore(template), "").manifest();
        for (String name : manifest.files().keySet()) {
            Files.copy(
                    template.resolve(name),
                    Files.createDirectories(checkpoint(step)).resolve(name));
        }
        CheckpointMetadata facts = manifest.facts();
        Files.write(
                checkpoint(step).resolve(Manifest.FILE),
                ManifestCodec.write(Manifest.of(
                        new CheckpointMetadata(
                                history,
                                facts.fingerprint(),
                                step,
                                step,
                                facts.dataLedger(),
                                step,
                                facts.model(),
                                null),
                        manifest.buckets())));
        Files.writeString(mirror.dir().resolve(RunFolder.RECIPE), "# recipe digest a\n");
    }

    void beginChapter(long afterStep, long lastStep) throws IOException {
        catalog().quarantineAfter(afterStep);
        long number =
                StepLedgerReader.chapter(new DirectoryStore(mirror.dir()), "").number() + 1;
        append("{'chapter':%s,'after_step':%s,'supersedes':{'from':%s,'to':%s},'fingerprint':null}"
                .formatted(number, afterStep, afterStep + 1, lastStep));
    }

    void append(String line) throws IOException {
        Files.writeString(
                ledger(), line.replace('\'', '"') + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    MirrorWriter writer(int keep, long keepEvery) throws IOException {
        return new MirrorWriter(mirror, new CheckpointSpec(null, 1, 0, keep, keepEvery, null), settings, "", 1);
    }

    /** Returns the messages about checkpoints that were set aside. */
    List<String> sync(int keep, long keepEvery) throws IOException {
        List<String> messages = new ArrayList<>();
        try (MirrorWriter writer = writer(keep, keepEvery)) {
            writer.onSetAside(reason -> messages.add(reason.english()));
            writer.sync(step -> {});
            writer.release();
        }
        return messages;
    }

    MirroredFolder restore(boolean all) throws IOException {
        try (MirrorRestore restore = new MirrorRestore(mirror, settings)) {
            assertThat(restore.restore(all, progress -> {})).isPresent();
        }
        return this;
    }

    MirrorResume resume() {
        return new MirrorResume(mirror, () -> settings);
    }

    String repair() throws IOException {
        return resume().repair(0, progress -> {}).english();
    }

    long newestValidStep() throws IOException {
        return catalog()
                .newest(checkpoint -> CheckpointCatalog.fault(checkpoint) == null)
                .map(CheckpointMetadata::step)
                .orElse(0L);
    }

    String historyOf(long step) throws IOException {
        return catalog().open(step).manifest().facts().recipeDigest();
    }
}
