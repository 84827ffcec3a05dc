package org.steelworks.core.step;

import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.Member;

/**
 * The copy invariant: a worker frees a bucket only if enough other copies remain, on enough machines. A copy counts from the
 * moment that a worker has received it, or has all it needs to make it. A copy that a fault destroyed after its worker was stopped still counts,
 * because nobody can know of that in time.
 */
final class SimCopies {
    /** A worker's memory got the state of a bucket after a step. */
    private record Copy(Member member, int bucket, long step) {}

    private final SimWorld world;
    /** For each copy, the generation in which it was freed. */
    private final Map<Copy, Long> freedIn = new HashMap<>();

    /** Current copies that were freed because their bucket had moved. */
    int moved;

    SimCopies(SimWorld world) {
        this.world = world;
    }

    void written(Member member, int bucket, long step) {
        freedIn.put(new Copy(member, bucket, step), Long.MAX_VALUE);
    }

    /** A member frees all buckets but {@code held}, and {@code current} are those that it had at the base. */
    void retained(Member member, Generation generation, long base, BitSet current, BitSet held) {
        current.stream().filter(bucket -> !held.get(bucket)).forEach(bucket -> check(member, generation, base, bucket));
        freedIn.replaceAll((copy, freed) ->
                copy.member.equals(member) && !held.get(copy.bucket) ? Math.min(freed, generation.number()) : freed);
    }

    private void check(Member member, Generation generation, long base, int bucket) {
        List<String> hosts = generation.members().stream()
                .filter(other -> generation.holds(generation.indexOf(other), bucket))
                .filter(other -> freedIn.getOrDefault(new Copy(other, bucket, base), 0L) > generation.number())
                .map(other -> other.worker().node())
                .toList();
        boolean enoughMachines = hosts.contains(member.worker().node())
                || hosts.stream().distinct().count() >= world.replicas;
        world.check(
                hosts.size() >= world.replicas && enoughMachines,
                member + " frees bucket " + bucket + " of step " + base + ", which leaves copies on " + hosts);
        moved++;
    }
}
