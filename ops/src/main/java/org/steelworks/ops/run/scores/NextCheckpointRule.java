package org.steelworks.ops.run.scores;

import java.util.Collection;
import java.util.Optional;
import java.util.Set;

/** Which checkpoint of a run is scored next: the oldest whole one that is not done. While the run trains there may be more. */
final class NextCheckpointRule {
    private NextCheckpointRule() {}

    /**
     * Decides.
     *
     * @param whole steps of the checkpoints that are there
     * @param done steps that were scored, or cannot be
     * @param end why the run makes no more of them, as it was before these were listed; empty while it trains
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
