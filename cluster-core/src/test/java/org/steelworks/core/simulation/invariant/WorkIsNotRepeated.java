package org.steelworks.core.simulation.invariant;

import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;
import org.steelworks.core.simulation.SimWorker;

/** A new generation of the same workers repeats no load, validation batch or snapshot. See {@link SimWorld#failOnRepeatedWork}. */
final class WorkIsNotRepeated implements Invariant {
    private record Done(SimWorker worker, String work) {}

    private final Set<Done> done = new HashSet<>();

    @Override
    public void onWork(SimWorker worker, Supplier<String> work) {
        if (worker.job.world.failOnRepeatedWork) {
            require(done.add(new Done(worker, work.get())), () -> worker.id + " does this again: " + work.get());
        }
    }
}
