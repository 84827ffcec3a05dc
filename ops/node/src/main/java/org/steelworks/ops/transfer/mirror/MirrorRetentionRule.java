package org.steelworks.ops.transfer.mirror;

import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.checkpoint.policy.RetentionRule;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredCheckpoint;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredFile;

/**
 * Decides which files and checkpoints a mirror keeps. It cannot simply follow the local folder: a restored folder lacks
 * the older checkpoints, and a standby may take over before it has copied everything.
 */
final class MirrorRetentionRule {
    private MirrorRetentionRule() {}

    /**
     * Returns the checkpoints to keep in the mirror.
     *
     * @param local the steps of the local checkpoints
     * @param verifiedStep the newest step that this writer has verified and uploaded, or 0. Later checkpoints may be
     *     damaged, so they displace no others
     * @param pinned the starting steps of chapters, and the steps that a rollback may need. Each keeps the newest
     *     checkpoint at or before it
     */
    static List<StoredCheckpoint> checkpointsToKeep(
            List<StoredCheckpoint> stored,
            Set<Long> local,
            long verifiedStep,
            List<Long> pinned,
            int keep,
            long keepEvery) {
        NavigableSet<Long> steps =
                stored.stream().map(StoredCheckpoint::step).collect(Collectors.toCollection(TreeSet::new));
        Set<Long> needed = new HashSet<>(local);
        pinned.stream().map(steps::floor).filter(Objects::nonNull).forEach(needed::add);
        List<Long> expired = RetentionRule.decide(
                        stored.stream()
                                .map(checkpoint -> new RetentionRule.Published(
                                        checkpoint.step(), checkpoint.step() <= verifiedStep, checkpoint.timed()))
                                .toList(),
                        keep,
                        needed::contains)
                .stepsToDelete();
        return stored.stream()
                .map(checkpoint -> checkpoint.keptBy(keepEvery))
                .filter(checkpoint -> checkpoint.permanent() || !expired.contains(checkpoint.step()))
                .toList();
    }

    /**
     * Returns the local files, plus the mirrored files in subfolders that do not exist locally.
     *
     * @param missingFiles the names of mirrored files whose S3 objects are missing
     */
    static List<StoredFile> filesToKeep(List<StoredFile> stored, List<StoredFile> local, Set<String> missingFiles) {
        Set<String> present = local.stream().map(StoredFile::name).collect(Collectors.toSet());
        Stream<StoredFile> onlyStored = stored.stream()
                .filter(file -> MirrorNames.isInSubfolder(file.name()))
                .filter(file -> !present.contains(file.name()) && !missingFiles.contains(file.name()));
        return Stream.concat(local.stream(), onlyStored).toList();
    }
}
