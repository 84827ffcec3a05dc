package org.steelworks.ops.run.scores;

import java.util.Collection;
import java.util.Optional;
import java.util.Set;

/** Chooses the oldest complete checkpoint that is not done. If there is none, it waits as long as the run trains. */
final class NextCheckpointRule {
    private NextCheckpointRule() {}

    /**
     * @param whole the steps of the complete checkpoints
     * @param done the steps that were scored or skipped
     * @param end why the run ended, read before the checkpoints were listed; empty while it trains
     */
    static NextCheckpoint decide(Collection<Long> whole, Set<Long> done, Optional<String> end) {
        Optional<Long> oldest =
                whole.stream().filter(step -> !done.contains(step)).min(Long::compare);
        if (oldest.isPresent()) {
            return new NextCheckpoint.Take(oldest.get());
        }
        return end.isPresent() ? new NextCheckpoint.End(end.get()) : new NextCheckpoint.Wait();
    }
}
