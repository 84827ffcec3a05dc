package org.steelworks.ops.transfer.mirror;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongPredicate;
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
     * Returns the last step on which two ledgers agree, given the starting steps of their chapters. Returns
     * {@code Long.MAX_VALUE} if the chapters are identical.
     */
    static long lastSharedStep(List<Long> mirrored, List<Long> local) {
        int shared = 0;
        while (shared < Math.min(mirrored.size(), local.size())
                && mirrored.get(shared).equals(local.get(shared))) {
            shared++;
        }
        return Stream.concat(mirrored.stream().skip(shared), local.stream().skip(shared))
                .min(Long::compare)
                .orElse(Long.MAX_VALUE);
    }

    /**
     * Returns the checkpoints to keep in the mirror.
     *
     * @param local the manifest digests of the local checkpoints, by step
     * @param isInvalidated matches steps whose checkpoints are quarantined or superseded by a new chapter
     * @param pinned the starting steps of chapters, and the steps that a rollback may need
     */
    static List<StoredCheckpoint> checkpointsToKeep(
            List<StoredCheckpoint> stored,
            Map<Long, String> local,
            LongPredicate isInvalidated,
            List<Long> pinned,
            int keep,
            long keepEvery) {
        List<StoredCheckpoint> valid = stored.stream()
                .filter(checkpoint -> checkpoint.manifest().equals(local.get(checkpoint.step()))
                        || !isInvalidated.test(checkpoint.step()))
                .toList();
        List<Long> expired = RetentionRule.decide(
                        valid.stream()
                                .map(checkpoint ->
                                        new RetentionRule.Published(checkpoint.step(), true, checkpoint.timed()))
                                .toList(),
                        keep,
                        step -> local.containsKey(step)
                                || pinned.contains(step)
                                || (keepEvery > 0 && step % keepEvery == 0))
                .stepsToDelete();
        return valid.stream()
                .filter(checkpoint -> !expired.contains(checkpoint.step()))
                .toList();
    }

    /**
     * Returns the local files, plus the mirrored files under {@link MirrorNames#FOLDERS} that do not exist locally.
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
