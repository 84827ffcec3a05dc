package org.steelworks.data.clean.actor;

import java.io.IOException;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.io.Daemons;
import org.steelworks.data.clean.Deduplicator;
import org.steelworks.data.clean.duplicates.DuplicateSearch;
import org.steelworks.data.clean.duplicates.SearchTask;
import org.steelworks.data.clean.flow.SearchGroup;
import org.steelworks.data.read.unit.UnitFolder;
import org.steelworks.data.read.unit.UnitTally;

/**
 * One attempt at a task of the duplicate search.
 *
 * @param concurrentTasks how many tasks may share this process's heap
 */
record SearchWork(
        UnitFolder folder, List<Deduplicator> deduplicators, SearchTask task, String attempt, int concurrentTasks) {
    /** The maximum number of concurrent search tasks per job and node. */
    static final int MAX_CONCURRENT = 32;

    void run() throws IOException {
        DuplicateSearch search = SearchGroup.open(folder, task.stage().group(), deduplicators);
        search.run(task, attempt, search.sortBufferLongs(concurrentTasks));
    }

    /** Runs the task on a new thread and reports success or failure. Returns an action that interrupts it. */
    Runnable start(ActorRef<UnitReport> reportTo) {
        Thread thread = Daemons.named("prepare-search").newThread(() -> {
            try {
                run();
                reportTo.tell(new UnitReport.Done(attempt, UnitTally.NONE));
            } catch (IOException | RuntimeException | Error e) {
                reportTo.tell(new UnitReport.Failed(attempt, e.toString()));
            }
        });
        thread.start();
        return thread::interrupt;
    }
}
