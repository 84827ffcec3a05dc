package org.steelworks.ops.jobs.mirror;

import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import org.steelworks.checkpoint.policy.RetentionRule;
import org.steelworks.ops.jobs.mirror.MirrorIndex.StoredCheckpoint;

/** Decides which checkpoints stay in a mirror. The folder alone cannot tell, because a restored one lacks the older checkpoints. */
final class MirrorRetentionRule {
    private MirrorRetentionRule() {}

    /**
     * The checkpoints that stay.
     *
     * @param local the manifest digests of the folder's checkpoints, by step
     * @param withdrawn the steps that the run has set aside, or that a new chapter supersedes
     */
    static List<StoredCheckpoint> kept(
            List<StoredCheckpoint> stored, Map<Long, String> local, LongPredicate withdrawn, int keep, long keepEvery) {
        List<StoredCheckpoint> valid = stored.stream()
                .filter(one -> one.manifest().equals(local.get(one.step())) || !withdrawn.test(one.step()))
                .toList();
        List<Long> old = RetentionRule.decide(
                        valid.stream()
                                .map(one -> new RetentionRule.Published(one.step(), true, one.timed()))
                                .toList(),
                        keep,
                        step -> local.containsKey(step) || (keepEvery > 0 && step % keepEvery == 0))
                .delete();
        return valid.stream().filter(one -> !old.contains(one.step())).toList();
    }
}
