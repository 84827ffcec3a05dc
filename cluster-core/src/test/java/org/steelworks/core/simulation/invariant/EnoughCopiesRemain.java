package org.steelworks.core.simulation.invariant;

import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.Member;
import org.steelworks.core.simulation.SimJob;
import org.steelworks.core.simulation.SimWorker;

/**
 * A worker frees a bucket only if enough other copies remain on enough machines. A copy that a fault destroys after its
 * worker was stopped still counts, because the protocol cannot detect that loss in time.
 */
final class EnoughCopiesRemain implements Invariant {
    /** A member's in-memory copy of a bucket's state after a step. */
    private record Copy(SimJob job, Member member, int bucket, long step) {}

    /** For each copy, the generation in which it was freed. */
    private final Map<Copy, Long> freedInGeneration = new HashMap<>();

    @Override
    public void onCopy(SimWorker worker, int bucket, long step) {
        freedInGeneration.put(new Copy(worker.job, worker.member, bucket, step), Long.MAX_VALUE);
    }

    @Override
    public void onRetained(SimWorker worker, BitSet heldAtBase, BitSet kept) {
        Generation generation = worker.machine().plan().generation();
        heldAtBase.stream()
                .filter(bucket -> !kept.get(bucket))
                .forEach(bucket -> requireCopies(worker, generation, bucket));
        freedInGeneration.replaceAll((copy, freed) ->
                copy.job.equals(worker.job) && !kept.get(copy.bucket) && copy.member.equals(worker.member)
                        ? Math.min(freed, generation.number())
                        : freed);
    }

    private void requireCopies(SimWorker worker, Generation generation, int bucket) {
        long base = worker.machine().decided();
        List<String> hosts = generation.members().stream()
                .filter(other -> generation.holds(generation.indexOf(other), bucket))
                .filter(other -> freedInGeneration.getOrDefault(new Copy(worker.job, other, bucket, base), 0L)
                        > generation.number())
                .map(other -> other.worker().node())
                .toList();
        boolean enoughMachines =
                hosts.contains(worker.id.node()) || hosts.stream().distinct().count() >= worker.job.replicas;
        require(
                hosts.size() >= worker.job.replicas && enoughMachines,
                () -> worker.member + " frees bucket " + bucket + " of step " + base + ", which leaves copies on "
                        + hosts);
    }
}
