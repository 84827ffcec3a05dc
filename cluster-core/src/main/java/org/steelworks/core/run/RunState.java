package org.steelworks.core.run;

import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.GenerationPlan;

/**
 * The state of a run, rebuilt from its journal.
 *
 * @param fence the highest fencing token seen
 * @param plan the newest generation's plan, or null
 * @param feed the data loader's endpoint, or null if unknown
 * @param chapter the current chapter, whose fingerprint is null until the first worker registers
 * @param ended how the run ended, or null if it is active or has been resumed
 */
record RunState(
        long fence, GenerationPlan plan, Endpoint feed, Chapter chapter, boolean stopRequested, RunEvent.Ended ended) {

    static RunState empty() {
        return new RunState(0, null, null, Chapter.first(null), false, null);
    }

    RunState apply(RunEvent event) {
        if (event.fence() < fence) {
            return this;
        }
        if (event instanceof RunEvent.Started started) {
            boolean resumed = ended != null && !ended.completed();
            return new RunState(
                    started.fence(), plan, feed, chapter, stopRequested && !resumed, resumed ? null : ended);
        }
        if (event instanceof RunEvent.FingerprintTaken taken) {
            Chapter updated = new Chapter(chapter.number(), chapter.step(), taken.fingerprint(), chapter.differs());
            return new RunState(fence, plan, feed, updated, stopRequested, ended);
        }
        if (event instanceof RunEvent.ChapterBegun begun) {
            return new RunState(fence, plan, feed, begun.chapter(), stopRequested, ended);
        }
        if (event instanceof RunEvent.GenerationFormed formed) {
            return new RunState(fence, formed.plan(), formed.feed(), chapter, stopRequested, ended);
        }
        if (event instanceof RunEvent.StopRequested) {
            return new RunState(fence, plan, feed, chapter, true, ended);
        }
        return new RunState(fence, plan, feed, chapter, stopRequested, (RunEvent.Ended) event);
    }
}
