package org.steelworks.core.witness;

import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reconciles a node's tokens with the database's. Either side may be the older one, so a revocation that either side
 * knows holds for both.
 */
public final class RevocationRule {
    private RevocationRule() {}

    /** The hashes of the tokens that one side knows. */
    public record Known(Set<String> valid, Set<String> revoked) {}

    /**
     * @param toAdd the valid tokens that the database lacks
     * @param toRevoke the revocations that the database has lost
     * @param agreed what both sides know afterwards
     */
    public record Outcome(Set<String> toAdd, Set<String> toRevoke, Known agreed) {}

    public static Outcome decide(Known node, Known database) {
        Set<String> revoked = union(node.revoked(), database.revoked());
        Set<String> valid = without(union(node.valid(), database.valid()), revoked);
        return new Outcome(
                without(valid, database.valid()), without(revoked, database.revoked()), new Known(valid, revoked));
    }

    private static Set<String> union(Set<String> first, Set<String> second) {
        Set<String> all = new HashSet<>(first);
        all.addAll(second);
        return all;
    }

    private static Set<String> without(Set<String> all, Set<String> removed) {
        return all.stream().filter(hash -> !removed.contains(hash)).collect(Collectors.toSet());
    }
}
