package org.steelworks.core.simulation;

import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.Member;

/**
 * Checks the replication invariant: a worker frees a bucket only if enough other copies remain on enough machines. A
 * copy counts once a worker has received it or has everything needed to compute it. A copy that a fault destroys after
 * its worker was stopped still counts, because the protocol cannot detect that loss in time.
 */
final class ReplicationChecker {
    /** A member's in-memory copy of a bucket's state after a step. */
    private record Copy(Member member, int bucket, long step) {}

    private final SimWorld world;
    private final SimJob job;
    /** For each copy, the generation in which it was freed. */
    private final Map<Copy, Long> freedInGeneration = new HashMap<>();

    ReplicationChecker(SimWorld world, SimJob job) {
        this.world = world;
        this.job = job;
    }

    void recordWrite(Member member, int bucket, long step) {
        freedInGeneration.put(new Copy(member, bucket, step), Long.MAX_VALUE);
    }

    /**
     * Records and checks that a member frees all buckets except {@code held}. {@code current} are the buckets that it
     * had at the base step.
     */
    void recordRetained(Member member, Generation generation, long base, BitSet current, BitSet held) {
        current.stream().filter(bucket -> !held.get(bucket)).forEach(bucket -> check(member, generation, base, bucket));
        freedInGeneration.replaceAll((copy, freed) ->
                copy.member.equals(member) && !held.get(copy.bucket) ? Math.min(freed, generation.number()) : freed);
    }

    private void check(Member member, Generation generation, long base, int bucket) {
        List<String> hosts = generation.members().stream()
                .filter(other -> generation.holds(generation.indexOf(other), bucket))
                .filter(other ->
                        freedInGeneration.getOrDefault(new Copy(other, bucket, base), 0L) > generation.number())
                .map(other -> other.worker().node())
                .toList();
        boolean enoughMachines = hosts.contains(member.worker().node())
                || hosts.stream().distinct().count() >= job.replicas;
        world.check(
                hosts.size() >= job.replicas && enoughMachines,
                member + " frees bucket " + bucket + " of step " + base + ", which leaves copies on " + hosts);
        world.count(Situation.COPY_FREED_AFTER_A_MOVE);
    }
}
