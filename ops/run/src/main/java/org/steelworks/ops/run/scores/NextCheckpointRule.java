package org.steelworks.ops.run.scores;

import java.util.Collection;
import java.util.Optional;
import java.util.Set;

/** Chooses the oldest complete checkpoint that is not done. If there is none, it waits as long as the run trains. */
final class NextCheckpointRule {
    private NextCheckpointRule() {}

    /**
     * @param completeSteps the steps of the complete checkpoints
     * @param done the steps that were scored or skipped
     * @param endReason why the run ended, read before the checkpoints were listed; empty while it trains
     */
    static NextCheckpoint decide(Collection<Long> completeSteps, Set<Long> done, Optional<String> endReason) {
        Optional<Long> oldest =
                completeSteps.stream().filter(step -> !done.contains(step)).min(Long::compare);
        if (oldest.isPresent()) {
            return new NextCheckpoint.Evaluate(oldest.get());
        }
        return endReason.isPresent() ? new NextCheckpoint.End(endReason.get()) : new NextCheckpoint.Wait();
    }
}
