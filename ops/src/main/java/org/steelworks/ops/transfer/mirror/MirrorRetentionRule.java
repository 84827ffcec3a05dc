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

    /** Returns the last step on which two ledgers agree, given the steps that their chapters began after. */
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
     * The checkpoints that stay.
     *
     * @param local the manifest digests of the folder's checkpoints, by step
     * @param withdrawn the steps that the run has set aside, or that a new chapter supersedes
     * @param pinned the steps that chapters began after, and those that a rollback may need
     */
    static List<StoredCheckpoint> kept(
            List<StoredCheckpoint> stored,
            Map<Long, String> local,
            LongPredicate withdrawn,
            List<Long> pinned,
            int keep,
            long keepEvery) {
        List<StoredCheckpoint> valid = stored.stream()
                .filter(checkpoint -> checkpoint.manifest().equals(local.get(checkpoint.step()))
                        || !withdrawn.test(checkpoint.step()))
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
                .delete();
        return valid.stream()
                .filter(checkpoint -> !expired.contains(checkpoint.step()))
                .toList();
    }

    /**
     * The folder's files, and the stored files of {@link MirrorNames#FOLDERS} that it lacks.
     *
     * @param lost the names of stored files whose objects are missing
     */
    static List<StoredFile> keptFiles(List<StoredFile> stored, List<StoredFile> local, Set<String> lost) {
        Set<String> present = local.stream().map(StoredFile::name).collect(Collectors.toSet());
        Stream<StoredFile> onlyStored = stored.stream()
                .filter(file -> MirrorNames.isInFolder(file.name()))
                .filter(file -> !present.contains(file.name()) && !lost.contains(file.name()));
        return Stream.concat(local.stream(), onlyStored).toList();
    }
}
