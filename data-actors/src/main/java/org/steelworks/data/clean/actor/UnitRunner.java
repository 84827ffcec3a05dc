package org.steelworks.data.clean.actor;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.steelworks.data.clean.Deduplicator;
import org.steelworks.data.clean.actor.PrepareCoordinator.Work;
import org.steelworks.data.clean.actor.PrepareRound.Attempt;
import org.steelworks.data.clean.duplicates.SearchStage;
import org.steelworks.data.clean.duplicates.SearchTask;
import org.steelworks.data.clean.flow.PrepareFlow;
import org.steelworks.data.clean.flow.SearchGroup;
import org.steelworks.data.read.unit.Unit;

/** Starts the attempts of a preprocessing job at its {@link UnitPlacement}. It is used on the coordinator's thread. */
sealed interface UnitRunner {
    /**
     * The coordinator's side of an attempt.
     *
     * @param spawn makes an actor the coordinator's child for the attempt
     */
    record Parent(ActorRef<UnitReport> reports, BiConsumer<Attempt, Behavior<?>> spawn) {}

    void clean(Attempt attempt, Unit unit);

    void search(Attempt attempt, SearchTask task);

    /** The maximum number of concurrent search tasks per node. A data node without enough threads rejects the excess. */
    default int tasksPerNode(SearchStage stage) {
        return Math.min(SearchWork.MAX_CONCURRENT, stage.size());
    }

    boolean isRemote();

    /** Forgets an attempt that has ended. */
    default void release(Attempt attempt) {}

    /** Aborts the units that are being cleaned in this process. Each still reports its end. */
    default void abortCleaning() {}

    /** Interrupts the search tasks of this process. Each still reports its end. */
    default void abortSearch() {}

    /** Cleans in child actors, and searches on threads. */
    final class InProcess implements UnitRunner {
        private final Work work;
        private final Parent parent;
        private final PrepareFlow flow;
        private final Map<Attempt, Runnable> searchAborters = new HashMap<>();

        InProcess(Work work, UnitPlacement.InProcess placement, Parent parent) {
            this.work = work;
            this.parent = parent;
            this.flow = new PrepareFlow(
                    work.plan(), work.folder(), work.store(), placement.executor(), placement.nanoClock());
        }

        @Override
        public void clean(Attempt attempt, Unit unit) {
            parent.spawn().accept(attempt, UnitActor.create(flow, unit, attempt.id(), parent.reports()));
        }

        @Override
        public void search(Attempt attempt, SearchTask task) {
            List<Deduplicator> deduplicators =
                    SearchGroup.deduplicators(work.plan()).get(task.stage().group());
            SearchWork search =
                    new SearchWork(work.folder(), deduplicators, task, attempt.id(), tasksPerNode(task.stage()));
            searchAborters.put(attempt, search.start(parent.reports()));
        }

        @Override
        public int tasksPerNode(SearchStage stage) {
            return Math.min(
                    UnitRunner.super.tasksPerNode(stage), work.plan().spec().parallelism());
        }

        @Override
        public boolean isRemote() {
            return false;
        }

        @Override
        public void release(Attempt attempt) {
            searchAborters.remove(attempt);
        }

        @Override
        public void abortCleaning() {
            flow.abort();
        }

        @Override
        public void abortSearch() {
            searchAborters.values().forEach(Runnable::run);
        }
    }

    /** Sends each attempt to its data node through a {@link RemoteUnit}. */
    record OnDataNodes(Work work, UnitPlacement.DataNodes placement, UnitNodes nodes, Parent parent)
            implements UnitRunner {
        @Override
        public void clean(Attempt attempt, Unit unit) {
            send(
                    attempt,
                    UnitOrder.of(work.plan(), work.folder(), placement.recipe(), unit, work.owner(), attempt.id()));
        }

        @Override
        public void search(Attempt attempt, SearchTask task) {
            send(
                    attempt,
                    UnitOrder.of(work.plan(), work.folder(), placement.recipe(), task, work.owner(), attempt.id()));
        }

        private void send(Attempt attempt, UnitOrder order) {
            parent.spawn().accept(attempt, RemoteUnit.create(nodes.host(attempt.node()), order, parent.reports()));
        }

        @Override
        public boolean isRemote() {
            return true;
        }
    }
}
