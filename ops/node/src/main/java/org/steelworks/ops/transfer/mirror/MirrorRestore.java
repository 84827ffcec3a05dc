package org.steelworks.ops.transfer.mirror;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.io.Disk;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.remote.s3.S3Settings;
import org.steelworks.ops.remote.s3.S3Storage;
import org.steelworks.ops.run.files.AuditFile;
import org.steelworks.ops.run.files.ShardIntegrityTracker;
import org.steelworks.ops.run.folder.FolderLock;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredCheckpoint;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredFile;

/**
 * Restores a run folder from a mirror. Everything is verified in a staging folder, and the ledger is moved into place
 * last. An interrupted restore therefore leaves no run, and can be repeated. The run takes ownership of the mirror only
 * when it starts. Blocking.
 */
public final class MirrorRestore implements AutoCloseable {
    private static final String STAGING = "restore.tmp";

    /** Observes a restore, and may abort it by throwing. */
    public interface Listener {
        void progress(Reason progress);

        /** Called when the recipe is staged, before any large download. */
        default void checkRecipe(Path staged) throws IOException {}

        /** Called when the whole run is staged. */
        default void checkRun(Path staged) throws IOException {}
    }

    private final Mirror mirror;
    private final MirrorStore store;
    private final Path staged;
    private final Path stagedCheckpoints;

    public MirrorRestore(Mirror mirror, S3Settings settings) {
        this.mirror = mirror;
        this.store = new MirrorStore(S3Storage.open(settings), mirror.url());
        this.staged = mirror.dir().resolve(STAGING);
        // a checkpoint.dir elsewhere may be on another file system
        this.stagedCheckpoints = mirror.checkpoints().startsWith(mirror.dir())
                ? staged.resolve(CheckpointLocation.FOLDER)
                : mirror.checkpoints().resolve(STAGING);
    }

    /** Whether a mirror has a checkpoint to restore. */
    public static boolean holdsRun(S3Url url, S3Settings settings) throws IOException {
        try (S3Storage storage = S3Storage.open(settings)) {
            return new MirrorStore(storage, url)
                    .read()
                    .filter(version -> version.index().holdsRun())
                    .isPresent();
        }
    }

    /** Throws if the mirror already holds a run's checkpoint. */
    public void requireUnused() throws IOException {
        Optional<MirrorIndex> used = index().filter(MirrorIndex::holdsRun);
        if (used.isPresent()) {
            throw new MirrorConflict(mirror.url(), OwnerRule.conflictMessage(used.get()));
        }
    }

    /**
     * Throws if another live run owns the mirror. Waits for several heartbeats if that run did not shut down cleanly.
     * A token that may only restore takes nothing over, and therefore does not wait.
     */
    public void requireIdle(Listener listener) throws IOException {
        MirrorOwnerMarker marker = MirrorOwnerMarker.of(mirror.dir());
        Optional<MirrorIndex.Writer> writer = index().filter(
                        index -> OwnerRule.mayWrite(index, mirror.submitter(), marker))
                .map(MirrorIndex::writer);
        if (writer.isPresent() && !writer.get().owner().equals(marker.owner())) {
            listener.progress(ReasonCode.MIRROR_WATCHED.of(mirror.url()));
            Heartbeat.requireIdle(store, writer.get(), mirror.heartbeat());
        }
    }

    private Optional<MirrorIndex> index() throws IOException {
        return store.read().map(MirrorStore.Version::index);
    }

    /**
     * Restores the newest intact checkpoint, each chapter's starting checkpoint, and the checkpoints needed for a
     * rollback if a shard proves corrupt.
     *
     * @param allCheckpoints whether to restore all other checkpoints too, including those that were set aside
     * @return a summary of what was restored and skipped; empty if the mirror has no checkpoint
     */
    public Optional<Reason> restore(boolean allCheckpoints, Listener listener) throws IOException {
        MirrorIndex index = index().orElse(null);
        if (index == null || !index.holdsRun()) {
            return Optional.empty();
        }
        try (FolderLock lock = FolderLock.acquireUnfenced(Disk.createFolders(mirror.dir()))) {
            prepare(index);
            MirrorDownload download = new MirrorDownload(store, listener::progress);
            List<Reason> skipped = new ArrayList<>();
            download.file(required(index, RunFolder.RECIPE), staged);
            if (Files.size(staged.resolve(RunFolder.RECIPE)) > 2L * RecipeReader.MAX_BYTES) {
                throw new FormatException(RunFolder.RECIPE + " is larger than a recipe may be");
            }
            listener.checkRecipe(staged);
            download.file(required(index, MirrorNames.LEDGER), staged);
            fetchFiles(index, download, skipped);
            long step = fetchCheckpoints(index, allCheckpoints, download, skipped);
            if (allCheckpoints) {
                fetchSetAside(index, download, skipped);
            }
            ShardIntegrityTracker.damageWarning(staged, step).ifPresent(skipped::add);
            listener.checkRun(staged);
            install(MirrorOwnerMarker.restored(index, step));
            return Optional.of(ReasonCode.MIRROR_RESTORED.of(step, mirror.url()).withDetail(Reason.combine(skipped)));
        } catch (FormatException e) {
            throw new IOException(
                    "the run in " + mirror.url() + " cannot be restored, because the mirror is incomplete or damaged: "
                            + e.getMessage() + ". Restore the objects, or name another mirror",
                    e);
        }
    }

    private static StoredFile required(MirrorIndex index, String name) {
        return index.file(name).orElseThrow(() -> new FormatException("it has no " + name));
    }

    /**
     * Deletes files that an interrupted restore installed, or downloaded from another revision. Other files are never
     * replaced.
     */
    private void prepare(MirrorIndex index) throws IOException {
        boolean wasInstalling = Files.exists(staged.resolve(MirrorNames.LEDGER))
                && !RunInputCopies.hasStarted(mirror.dir())
                && MirrorOwnerMarker.of(staged).equals(MirrorOwnerMarker.of(mirror.dir()));
        List<Path> targets = new ArrayList<>(
                MirrorNames.topLevel().stream().map(mirror.dir()::resolve).toList());
        if (Files.isDirectory(mirror.checkpoints())) {
            targets.addAll(Disk.list(
                    mirror.checkpoints(), path -> path.getFileName().toString().startsWith("step-")));
        }
        for (Path target : targets) {
            if (wasInstalling) {
                Disk.delete(target);
            } else if (Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
                throw new IOException(
                        target + " is in the way of the run in " + mirror.url() + ": restore it into an empty folder");
            }
        }
        if (!MirrorOwnerMarker.of(staged).isRestoredFrom(index)) {
            deleteStaging();
        }
        Files.createDirectories(stagedCheckpoints);
        MirrorOwnerMarker.restored(index, 0).write(Files.createDirectories(staged));
        // Download the recipe again, because an earlier attempt's listener may have replaced it.
        Files.deleteIfExists(staged.resolve(RunFolder.RECIPE));
    }

    private void fetchFiles(MirrorIndex index, MirrorDownload download, List<Reason> skipped) throws IOException {
        for (StoredFile file : index.files()) {
            try {
                download.file(file, staged);
            } catch (FormatException e) {
                if (!MirrorNames.isOptional(file.name())) {
                    throw e;
                }
                skipped.add(Reason.plain(file.name() + " was left out: " + e.getMessage()));
            }
        }
    }

    /** Downloads the required checkpoints and returns the step of the newest intact one. */
    private long fetchCheckpoints(
            MirrorIndex index, boolean allCheckpoints, MirrorDownload download, List<Reason> skipped)
            throws IOException {
        long newest = 0;
        Chapter chapter = StepLedgerReader.chapter(new DirectoryStore(staged), "");
        NavigableSet<Long> rollbackTargets = new TreeSet<>(ShardIntegrityTracker.rollbackSteps(staged));
        rollbackTargets.addAll(AuditFile.read(staged).rollbackSteps(false));
        rollbackTargets.add(Long.MAX_VALUE);
        for (int i = index.checkpoints().size() - 1; i >= 0; i--) {
            StoredCheckpoint checkpoint = index.checkpoints().get(i);
            Set<Long> coveredTargets = rollbackTargets.tailSet(checkpoint.step());
            if (allCheckpoints || !coveredTargets.isEmpty() || index.chapters().contains(checkpoint.step())) {
                try {
                    download.checkpoint(checkpoint, stagedCheckpoints, chapter);
                    coveredTargets.clear();
                    newest = Math.max(newest, checkpoint.step());
                } catch (FormatException e) {
                    skipped.add(ReasonCode.CHECKPOINT_SKIPPED.of(checkpoint.step(), e.getMessage()));
                }
            } else {
                // An earlier attempt may have left a partial download of this checkpoint.
                Disk.delete(stagedCheckpoints.resolve(CheckpointMetadata.folder(checkpoint.step())));
            }
        }
        if (newest == 0 && !index.checkpoints().isEmpty()) {
            throw new FormatException(Reason.combine(skipped).english());
        }
        return newest;
    }

    /** Downloads, for each step, the last intact checkpoint that was set aside. */
    private void fetchSetAside(MirrorIndex index, MirrorDownload download, List<Reason> skipped) throws IOException {
        Set<Long> fetched = new HashSet<>();
        for (int i = index.setAside().size() - 1; i >= 0; i--) {
            StoredCheckpoint checkpoint = index.setAside().get(i);
            boolean uploadedAgain = index.checkpoints().stream()
                    .anyMatch(listed -> listed.manifest().equals(checkpoint.manifest()));
            if (!uploadedAgain && !fetched.contains(checkpoint.step())) {
                try {
                    download.setAside(checkpoint, stagedCheckpoints);
                    fetched.add(checkpoint.step());
                } catch (FormatException e) {
                    skipped.add(Reason.plain(
                            "step " + checkpoint.step() + ", which was set aside, was left out: " + e.getMessage()));
                }
            }
        }
    }

    private void install(MirrorOwnerMarker marker) throws IOException {
        marker.write(staged);
        marker.write(mirror.dir());
        Disk.createFolders(mirror.checkpoints());
        for (Path checkpoint : Disk.list(stagedCheckpoints)) {
            move(checkpoint, mirror.checkpoints());
        }
        for (String name : MirrorNames.topLevel()) {
            if (Files.exists(staged.resolve(name))) {
                move(staged.resolve(name), mirror.dir());
            }
        }
        deleteStaging();
    }

    private static void move(Path from, Path folder) throws IOException {
        Disk.publish(from, folder.resolve(from.getFileName()));
    }

    private void deleteStaging() throws IOException {
        Disk.delete(stagedCheckpoints);
        Disk.delete(staged);
    }

    @Override
    public void close() {
        store.storage().close();
    }
}
