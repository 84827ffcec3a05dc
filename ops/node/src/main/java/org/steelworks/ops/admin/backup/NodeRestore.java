package org.steelworks.ops.admin.backup;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.home.HomePaths;
import org.steelworks.core.io.Disk;
import org.steelworks.core.witness.Fact;
import org.steelworks.core.witness.FactFolder;
import org.steelworks.ops.admin.support.JobsLocation;
import org.steelworks.ops.run.identity.UploadId;

/**
 * Restores a backup. Every file is first written to a temporary folder and checked. The node's folder appears last and
 * atomically, and a failure removes everything that was written.
 *
 * <p>Links that the backup followed become ordinary folders, so their targets are never written. A folder of jobs outside
 * the node's folder returns to its place only if the node does. It then gets only the entries that it lacks, because
 * those that it has are at least as new.
 */
public final class NodeRestore {
    private static final String STAGING = ".restored.tmp";
    private static final Set<PosixFilePermission> OWNER = PosixFilePermissions.fromString("rwx------");

    /**
     * @param node the restored folder
     * @param notes what the operator must know or do, one message each
     * @param omissions what the backup lacks
     */
    public record Result(Path node, List<String> notes, List<Omission> omissions) {}

    private final BackupArchive archive;
    private final BackupArchive.Location origin;
    private final Optional<BackupArchive.Location> jobsOutside;
    private final Path node;
    private final Path staging;
    /** The name of the folder with the journal. */
    private final Path state;
    /** The name of the folder of jobs among the entries. */
    private final Path jobs;
    /** Where the folder of jobs goes. */
    private final Path jobsDir;

    /** Paths that a failure removes, newest first. */
    private final Deque<Path> created = new ArrayDeque<>();
    /** Their new parent folders, innermost first. Another program may have begun to use one. */
    private final Deque<Path> parents = new ArrayDeque<>();

    private final List<BackupContents.Item> restored = new ArrayList<>();
    private final Set<Path> kept = new TreeSet<>();
    private final List<String> notes = new ArrayList<>();
    private final List<Omission> omissions = new ArrayList<>();

    private NodeRestore(BackupArchive archive, @Nullable Path to, @Nullable Path jobsTo) throws IOException {
        this.archive = archive;
        origin = archive.node();
        jobsOutside = archive.jobsOutside();
        node = to == null ? origin.path() : to.toAbsolutePath().normalize();
        staging = node.resolveSibling("." + node.getFileName() + STAGING);
        state = Path.of(has(Path.of("node.conf")) && has(Path.of("state")) ? "state" : "");
        jobs = jobsOutside.isPresent()
                ? BackupLayout.OUTSIDE
                : archive.contents().map(contents -> Path.of(contents.jobs())).orElse(state.resolve("jobs"));
        jobsDir = jobsTo == null ? defaultJobsDir() : jobsTo.toAbsolutePath().normalize();
    }

    private boolean has(Path name) {
        return archive.items().stream().anyMatch(item -> Path.of(item.name()).startsWith(name));
    }

    private boolean isElsewhere() {
        return !HomePaths.real(node).equals(HomePaths.real(origin.path()));
    }

    private Path defaultJobsDir() {
        if (!jobs.equals(BackupLayout.OUTSIDE)) {
            return node.resolve(jobs);
        } else if (jobsOutside.isPresent() && !isElsewhere()) {
            return jobsOutside.get().path();
        }
        // A node may have older jobs from before steel.jobs.dir was set.
        return node.resolve(state).resolve(has(state.resolve("jobs")) ? "restored-jobs" : "jobs");
    }

    /**
     * @param to the node's new folder, or null for its original one
     * @param jobsTo a new or empty folder for the jobs, or null
     * @throws IOException if a destination is in use, the backup is damaged, or a file cannot be written
     */
    public static Result run(Path file, @Nullable Path to, @Nullable Path jobsTo, NodeBackup.Progress progress)
            throws IOException {
        try (BackupArchive archive = BackupArchive.open(file)) {
            NodeRestore restore = new NodeRestore(archive, to, jobsTo);
            restore.checkDestinations(jobsTo != null);
            try {
                restore.extract(progress);
                restore.publish();
            } catch (IOException | RuntimeException e) {
                restore.undo(e);
                throw e;
            }
            restore.closeFolders();
            restore.relink();
            return new Result(restore.node, restore.notes, restore.omissions);
        }
    }

    private void checkDestinations(boolean hasJobsTo) throws IOException {
        if (Files.exists(node, LinkOption.NOFOLLOW_LINKS)) {
            throw new IOException(node + " already exists: move it away first, or give another folder with --to;"
                    + " nothing was changed");
        }
        if (isElsewhere()) {
            requireApart(node, originalFolders());
        }
        if (hasJobsTo) {
            requireApart(jobsDir, List.of(node));
            requireApart(node, List.of(jobsDir));
            requireApart(
                    jobsDir,
                    originalFolders().stream()
                            .filter(Files::exists)
                            .filter(folder -> isElsewhere())
                            .toList());
            Set<String> harmless = Set.of(STAGING, "lost+found");
            if (Files.exists(jobsDir, LinkOption.NOFOLLOW_LINKS)
                    && !Disk.list(
                                    jobsDir,
                                    entry -> !harmless.contains(
                                            entry.getFileName().toString()))
                            .isEmpty()) {
                throw new IOException(jobsDir + " is not empty: give a new folder with --jobs-to; nothing was changed");
            }
        }
    }

    private List<Path> originalFolders() {
        List<Path> folders = new ArrayList<>(List.of(origin.path()));
        // The folder of jobs may contain the node's folder, and thus also the places beside it.
        jobsOutside
                .map(BackupArchive.Location::path)
                .filter(dir -> !origin.path().startsWith(dir))
                .ifPresent(folders::add);
        archive.contents().ifPresent(contents -> contents.links().values().forEach(link -> folders.add(Path.of(link))));
        return folders;
    }

    private static void requireApart(Path destination, List<Path> folders) throws IOException {
        for (Path folder : folders) {
            if (HomePaths.real(destination).startsWith(HomePaths.real(folder))) {
                throw new IOException(
                        destination + " is inside " + folder + ": give a folder outside it; nothing was changed");
            }
        }
    }

    private boolean hasSeparateJobs() {
        return !jobsDir.startsWith(node);
    }

    /** Returns where an entry will be. */
    private Path destination(Path name) {
        return name.startsWith(jobs) ? jobsDir.resolve(jobs.relativize(name)) : node.resolve(name);
    }

    /** Returns where a destination is until it is published. */
    private Path staged(Path destination) {
        return destination.startsWith(node)
                ? staging.resolve(node.relativize(destination))
                : jobsDir.resolve(STAGING).resolve(jobsDir.relativize(destination));
    }

    /** Whether a separate folder of jobs already has the run that an entry belongs to. */
    private boolean isKept(Path name) {
        if (!hasSeparateJobs() || !name.startsWith(jobs) || name.equals(jobs)) {
            return false;
        }
        Path run = jobsDir.resolve(name.getName(jobs.getNameCount()));
        if (Files.exists(run, LinkOption.NOFOLLOW_LINKS)) {
            kept.add(run);
        }
        return kept.contains(run);
    }

    private void extract(NodeBackup.Progress progress) throws IOException {
        createStaging(staging);
        if (hasSeparateJobs()) {
            createStaging(staged(jobsDir));
        }
        if (jobsOutside.isPresent()) {
            writing(jobsDir, () -> setMode(jobsOutside.get().item(), Files.createDirectories(staged(jobsDir))));
        }
        archive.items().stream().filter(item -> !isKept(Path.of(item.name()))).forEach(restored::add);
        long total = restored.stream().mapToLong(BackupContents.Item::bytes).sum();
        AtomicLong done = new AtomicLong();
        Set<Path> folders = new HashSet<>();
        for (BackupContents.Item item : restored) {
            Path destination = destination(Path.of(item.name()));
            Path target = staged(destination);
            writing(destination, () -> {
                folders.add(Files.createDirectories(item.namesFolder() ? target : target.getParent()));
                if (!item.namesFolder()) {
                    archive.extract(item, target, bytes -> progress.onProgress(done.addAndGet(bytes), total));
                    Files.setLastModifiedTime(target, FileTime.from(item.modifiedNanos(), TimeUnit.NANOSECONDS));
                }
                setMode(item, target);
            });
        }
        for (Path folder : folders) {
            writing(folder, () -> Disk.sync(folder));
        }
        findOmissions();
        restored.stream()
                .map(item -> Path.of(item.name()))
                .filter(name -> name.endsWith(Manifest.FILE) && LinkRule.isCheckpoint(LinkRule.parentOf(name)))
                .filter(name -> !name.startsWith(jobs.resolve(UploadId.FOLDER)))
                .forEach(name -> checkCheckpoint(destination(LinkRule.parentOf(name))));
    }

    /** Replaces what a killed restore has left. */
    private void createStaging(Path folder) throws IOException {
        Disk.delete(folder);
        List<Path> missing = Stream.iterate(folder.getParent(), Files::notExists, Path::getParent)
                .toList();
        for (int i = missing.size() - 1; i >= 0; i--) {
            parents.push(missing.get(i));
        }
        writing(folder, () -> {
            created.push(Disk.createFolders(folder));
            Files.setPosixFilePermissions(folder, OWNER);
        });
    }

    /** The owner keeps full access to a folder for now, because its content is still to be written, moved or removed. */
    private static void setMode(BackupContents.Item item, Path target) throws IOException {
        if (item.mode() != null) {
            Set<PosixFilePermission> mode = PosixFilePermissions.fromString(item.mode());
            if (Files.isDirectory(target)) {
                mode.addAll(OWNER);
            }
            Files.setPosixFilePermissions(target, mode);
        }
    }

    /** Takes from the owner what {@link #setMode} has added, innermost folder first. */
    private void closeFolders() throws IOException {
        List<BackupContents.Item> items = new ArrayList<>(restored);
        Collections.reverse(items);
        for (BackupContents.Item item : items) {
            if (item.namesFolder() && item.mode() != null && !item.mode().startsWith("rwx")) {
                Files.setPosixFilePermissions(
                        destination(Path.of(item.name())), PosixFilePermissions.fromString(item.mode()));
            }
        }
    }

    private void findOmissions() throws IOException {
        if (archive.contents().isPresent()) {
            omissions.addAll(archive.contents().get().omissions());
        } else {
            KnownJobs known = new KnownJobs(BackupLayout.of(origin.path(), staging), staging);
            omissions.addAll(known.omissions(BackupContents.files(archive.items()), Map.of(), false));
        }
    }

    /** A checkpoint that was damaged before the backup does not make the rest of the backup useless. */
    private void checkCheckpoint(Path destination) {
        try {
            CheckpointFolder.open(new DirectoryStore(staged(destination)), "").verify();
        } catch (IOException | FormatException e) {
            String why = String.valueOf(e.getMessage()).replace(staged(destination) + "/", "");
            omissions.add(new Omission(
                    "The checkpoint " + destination + " is damaged, and its run will not use it: " + why, true));
        }
    }

    private void publish() throws IOException {
        writing(node, () -> {
            Path stagedState = staging.resolve(state);
            long backupMs = TimeUnit.NANOSECONDS.toMillis(origin.item().modifiedNanos());
            FactFolder.in(stagedState).write(Fact.of(Fact.RESTORED, System.currentTimeMillis(), backupMs));
            if (!jobs.equals(BackupLayout.OUTSIDE) && hasSeparateJobs()) {
                Files.createDirectories(staging.resolve(jobs).getParent());
                Files.createSymbolicLink(staging.resolve(jobs), jobsDir);
            } else if (jobs.equals(BackupLayout.OUTSIDE) && hasMovedJobs()) {
                JobsLocation.note(stagedState, hasSeparateJobs() ? jobsDir : staged(jobsDir));
                notes.add("The jobs are now in " + jobsDir + ". Set steel.jobs.dir to that folder before you start the"
                        + " node.");
            }
            setMode(origin.item(), staging);
        });
        if (hasSeparateJobs()) {
            writing(jobsDir, this::publishJobs);
        }
        writing(node, () -> Disk.publish(staging, node));
    }

    private boolean hasMovedJobs() {
        return isElsewhere()
                || jobsOutside.filter(old -> !old.path().equals(jobsDir)).isPresent();
    }

    private void publishJobs() throws IOException {
        if (parents.contains(jobsDir)) {
            Files.setPosixFilePermissions(jobsDir, Files.getPosixFilePermissions(staged(jobsDir)));
        }
        for (Path entry : Disk.list(staged(jobsDir))) {
            created.push(Disk.rename(entry, jobsDir.resolve(entry.getFileName())));
        }
        Files.delete(staged(jobsDir));
        Disk.sync(jobsDir);
        List<Path> runs = kept.stream()
                .map(Path::getFileName)
                .filter(name -> !name.toString().startsWith("."))
                .toList();
        if (!runs.isEmpty()) {
            notes.add(jobsDir + " already had these entries, which were left as they are: "
                    + runs.stream().map(Path::toString).collect(Collectors.joining(", ")) + ".");
        }
    }

    private void undo(Exception failure) {
        for (Path path : created) {
            try {
                Disk.delete(path);
            } catch (IOException e) {
                failure.addSuppressed(e);
            }
        }
        for (Path parent : parents) {
            var _ = parent.toFile().delete();
        }
    }

    /** Says which links became folders. Restores the link by which the operator reached the node's folder. */
    private void relink() {
        if (origin.path().endsWith("node") && !node.endsWith("node")) {
            notes.add("steel up --dir DIR expects this folder as DIR/node. Move it there before you run that command.");
        }
        archive.contents().ifPresent(contents -> {
            contents.links()
                    .forEach((link, target) -> notes.add(
                            link + " was a link to " + target + ". Its content was restored, and not the link."));
            Path named = Path.of(contents.namedAs());
            if (!isElsewhere() && Files.notExists(named, LinkOption.NOFOLLOW_LINKS)) {
                try {
                    Files.createDirectories(named.getParent());
                    Files.createSymbolicLink(named, node);
                } catch (IOException e) {
                    notes.add(named + " led to " + node + ", but that link cannot be made again. Make it yourself.");
                }
            }
        });
    }

    private interface Writing {
        void run() throws IOException;
    }

    /** Adds the path to a failure such as a full disk, which the JDK reports without it. */
    private static void writing(Path path, Writing writing) throws IOException {
        try {
            writing.run();
        } catch (BackupArchive.Damaged | AccessDeniedException namesItsPath) {
            throw namesItsPath;
        } catch (IOException e) {
            throw new IOException(
                    "cannot write " + path + ": " + e.getMessage() + ". Nothing was restored. Free space there, or give"
                            + " other folders with --to and --jobs-to",
                    e);
        }
    }
}
