package org.steelworks.ops.admin.backup;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.ledger.StepLedgerFile;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.home.HomePaths;
import org.steelworks.core.io.Disk;
import org.steelworks.core.witness.FactFolder;
import org.steelworks.ops.run.files.ReplyFiles;
import org.steelworks.ops.run.recipe.FolderRecipe;

/**
 * Visits a node's files once, while the node changes them. It takes no lock. The order makes the result one that a power
 * cut could have left: the journal's facts come before the folders of jobs, a run's checkpoints before its ledger, and
 * the ledger before its replies. It follows the links that {@link LinkRule} allows, and names everything that it skips.
 */
final class NodeWalk {
    private static final List<String> UNFINISHED = List.of(".tmp", ".next", ".part", ".copy");

    /** Receives entries by their {@linkplain BackupLayout names}. */
    interface Visitor {
        void folder(Path name, PosixFileAttributes attributes) throws IOException;

        /** @param file stays open until the call returns */
        void file(Path name, Path source, FileChannel file, PosixFileAttributes attributes) throws IOException;
    }

    private record Open(Path source, FileChannel channel, PosixFileAttributes attributes) {}

    private final BackupLayout layout;
    private final LinkRule rule;
    private final Set<Path> excluded;
    private final boolean isRunning;
    private final Visitor visitor;
    private final Path realJobs;
    /** The real paths of the folders that are being visited. */
    private final Deque<Path> ancestors = new ArrayDeque<>();

    private final Map<String, String> links = new TreeMap<>();
    private final Map<Path, String> missed = new TreeMap<>();
    private final Map<Path, String> skipped = new TreeMap<>();

    /**
     * @param excluded the real paths of files that must not be opened
     * @param isRunning whether the node runs, so that its temporary files are of no use
     */
    NodeWalk(BackupLayout layout, LinkRule rule, Set<Path> excluded, boolean isRunning, Visitor visitor) {
        this.layout = layout;
        this.rule = rule;
        this.excluded = excluded;
        this.isRunning = isRunning;
        this.visitor = visitor;
        this.realJobs = HomePaths.real(layout.jobsDir());
    }

    void run() throws IOException {
        addContent(layout.node(), Path.of(""), false);
        if (layout.hasJobsOutside() && Files.isDirectory(realJobs)) {
            addContent(realJobs, layout.jobs(), false);
        } else if (layout.hasJobsOutside()) {
            miss(layout.jobs(), "is missing, although it is the folder of jobs. Mount its disk");
        }
    }

    /** The paths of the links that were followed, each with its target. */
    Map<String, String> links() {
        return links;
    }

    /** The entries that a backup should have had, each with a clause that has its path and the reason. */
    Map<Path, String> missed() {
        return missed;
    }

    List<Omission> omissions() {
        return Stream.concat(
                        missed.values().stream().map(why -> new Omission(why + ".", true)),
                        skipped.values().stream().map(why -> new Omission(why + ".", false)))
                .toList();
    }

    private void miss(Path name, String why) {
        missed.put(name, layout.pathOf(name) + " " + why);
    }

    private void skip(Path name, String why) {
        skipped.put(name, layout.pathOf(name) + " " + why);
    }

    /**
     * An entry that vanishes was renamed or replaced, so the folder is then listed again.
     *
     * @param onlyCheckpoints whether the folder is the target of a link {@code checkpoints}
     */
    private void addContent(Path folder, Path name, boolean onlyCheckpoints) throws IOException {
        Set<Path> seen = new HashSet<>();
        ancestors.push(folder);
        try {
            for (boolean complete = false; !complete; ) {
                complete = true;
                for (Path entry : ordered(Disk.list(folder, path -> !seen.contains(path)))) {
                    Path child = name.resolve(entry.getFileName());
                    try {
                        if (!isIgnored(entry, child)) {
                            add(entry, child, onlyCheckpoints);
                        }
                    } catch (NoSuchFileException e) {
                        complete = false;
                        continue;
                    } catch (AccessDeniedException e) {
                        miss(child, "cannot be read by this user. Check its owner and permissions");
                    }
                    seen.add(entry);
                    // The run may have recorded its first replies since the folder was listed.
                    complete &=
                            !entry.endsWith(StepLedgerFile.FILE) || !Files.exists(folder.resolve(ReplyFiles.FOLDER));
                }
            }
        } finally {
            ancestors.pop();
        }
    }

    private boolean isIgnored(Path entry, Path name) {
        boolean isUnfinished = isRunning && UNFINISHED.stream().anyMatch(name.toString()::endsWith);
        // The root of a disk has this folder, which only root may read.
        boolean isOfTheDisk = name.endsWith("lost+found");
        return excluded.contains(entry)
                || BackupContents.OWN_ENTRIES.contains(name.toString())
                || ((isUnfinished || isOfTheDisk) && !rule.isUploaded(name) && !Files.isSymbolicLink(entry));
    }

    /**
     * Puts facts first, files after folders, and replies last. Later checkpoints come first, because the run deletes earlier
     * ones first.
     */
    private static List<Path> ordered(List<Path> entries) {
        Set<Path> folders = new HashSet<>(entries);
        folders.removeIf(entry -> !Files.isDirectory(entry));
        return entries.stream()
                .sorted(Comparator.comparing((Path entry) -> !entry.endsWith(FactFolder.NAME))
                        .thenComparing(entry -> entry.endsWith(ReplyFiles.FOLDER))
                        .thenComparing(entry -> !folders.contains(entry))
                        .thenComparing(Comparator.reverseOrder()))
                .toList();
    }

    /** Throws {@link NoSuchFileException} only before it has visited anything. */
    private void add(Path entry, Path name, boolean onlyCheckpoints) throws IOException {
        PosixFileAttributes attributes = attributes(entry);
        if (!isText(name)) {
            miss(name, "has a name that is not valid UTF-8. Rename it");
        } else if (attributes.isSymbolicLink()) {
            addLink(entry, name);
        } else if (onlyCheckpoints) {
            addOwnCheckpoint(entry, name);
        } else if (attributes.isRegularFile()) {
            try (FileChannel file = FileChannel.open(entry, LinkOption.NOFOLLOW_LINKS)) {
                visitor.file(name, entry, file, attributes);
            }
        } else if (!attributes.isDirectory()) {
            skip(name, "is omitted, because it is neither a file nor a folder");
        } else if (entry.equals(layout.node()) || (entry.equals(realJobs) && !name.equals(layout.jobs()))) {
            skip(name, "is saved only once, as " + (entry.equals(realJobs) ? layout.jobsDir() : layout.node()));
        } else if (LinkRule.isCheckpoint(name) && !rule.isUploaded(name)) {
            addCheckpoint(entry, name, file -> true);
        } else {
            addFolder(entry, name, false);
        }
    }

    private static boolean isText(Path name) {
        try {
            return Path.of(name.toString()).equals(name);
        } catch (InvalidPathException e) {
            return false;
        }
    }

    private void addFolder(Path folder, Path name, boolean onlyCheckpoints) throws IOException {
        visitor.folder(name, attributes(folder));
        try {
            addContent(folder, name, onlyCheckpoints);
        } catch (NoSuchFileException e) {
            // The folder was deleted meanwhile.
        }
    }

    private void addLink(Path link, Path name) throws IOException {
        LinkRule.Action action = rule.decide(name);
        String subject = "is a link to " + Files.readSymbolicLink(link);
        Path target;
        try {
            target = link.toRealPath();
        } catch (FileSystemException e) {
            String why = e instanceof NoSuchFileException
                    ? ", which does not exist. Mount its disk, or remove the link"
                    : e instanceof AccessDeniedException
                            ? ", which this user may not read"
                            : ", which loops or cannot be reached (" + e.getReason() + ")";
            leave(name, subject + why, action != LinkRule.Action.SKIP);
            return;
        }
        if (ancestors.stream().anyMatch(ancestor -> ancestor.startsWith(target))) {
            leave(name, subject + ", which loops, because it contains the link", action != LinkRule.Action.SKIP);
            return;
        }
        switch (action) {
            case SKIP -> skip(name, subject + ". It is not followed, because a submitter or a program can make it");
            case MISS ->
                miss(
                        name,
                        subject + ". It is not followed, because a submitter can make it. Link the whole run, its"
                                + " checkpoints or all uploads instead");
            case FOLLOW -> {
                if (!excluded.contains(target)) {
                    add(target, name, false);
                }
            }
            case TAKE_CHECKPOINT -> addOwnCheckpoint(target, name);
            case TAKE_CHECKPOINTS -> {
                if (Files.isDirectory(target)) {
                    addFolder(target, name, true);
                } else {
                    miss(name, subject + ", which is not a folder");
                }
            }
        }
        if (!missed.containsKey(name) && !skipped.containsKey(name)) {
            links.put(layout.pathOf(name).toString(), target.toString());
        }
    }

    private void leave(Path name, String why, boolean isFault) {
        if (isFault) {
            miss(name, why);
        } else {
            skip(name, why);
        }
    }

    /** Adds a folder that a link in a run leads to, if it is a checkpoint of that run. */
    private void addOwnCheckpoint(Path folder, Path name) throws IOException {
        String foreign = "is omitted, because a link leads to it and it is not an intact checkpoint of that run";
        if (!LinkRule.isCheckpoint(name)) {
            skip(name, foreign);
            return;
        }
        Optional<Manifest> manifest = manifestOfRun(folder, layout.pathOf(LinkRule.parentOf(LinkRule.parentOf(name))));
        if (manifest.isPresent()) {
            Set<String> files = manifest.get().files().keySet();
            addCheckpoint(folder, name, file -> file.equals(Manifest.FILE) || files.contains(file));
        } else if (Files.notExists(folder, LinkOption.NOFOLLOW_LINKS)) {
            throw new NoSuchFileException(folder.toString());
        } else {
            miss(name, foreign);
        }
    }

    /** Returns empty unless the folder is a complete checkpoint with the run's recipe digest. */
    private static Optional<Manifest> manifestOfRun(Path folder, Path run) {
        try {
            if (!Files.isRegularFile(folder.resolve(Manifest.FILE))) {
                return Optional.empty();
            }
            String digest = FolderRecipe.digest(run);
            return Optional.of(CheckpointFolder.open(new DirectoryStore(folder), "")
                            .manifest())
                    .filter(manifest -> manifest.facts().recipeDigest().equals(digest));
        } catch (IOException | FormatException e) {
            return Optional.empty();
        }
    }

    /** Opens all files before it visits one, so that their deletion cannot leave a part of a checkpoint. */
    private void addCheckpoint(Path folder, Path name, Predicate<String> isPart) throws IOException {
        PosixFileAttributes ofFolder = attributes(folder);
        List<Open> opened = new ArrayList<>();
        List<Path> others = new ArrayList<>();
        try {
            for (Path file : Disk.list(folder)) {
                PosixFileAttributes attributes = attributes(file);
                if (!isPart.test(file.getFileName().toString())) {
                    skip(
                            name.resolve(file.getFileName()),
                            "is omitted, because it is no part of the linked checkpoint");
                } else if (attributes.isRegularFile()) {
                    opened.add(new Open(file, FileChannel.open(file, LinkOption.NOFOLLOW_LINKS), attributes));
                } else {
                    others.add(file);
                }
            }
            visitor.folder(name, ofFolder);
            for (Open file : opened) {
                visitor.file(
                        name.resolve(file.source().getFileName()), file.source(), file.channel(), file.attributes());
            }
        } finally {
            for (Open file : opened) {
                file.channel().close();
            }
        }
        for (Path other : others) {
            try {
                add(other, name.resolve(other.getFileName()), false);
            } catch (NoSuchFileException e) {
                // The checkpoint was deleted meanwhile.
            }
        }
    }

    static PosixFileAttributes attributes(Path path) throws IOException {
        return Files.readAttributes(path, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
    }
}
