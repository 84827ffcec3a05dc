package org.steelworks.core.simulation.invariant;

import java.util.Collections;
import org.steelworks.core.witness.RevocationRule;

/** Once a node that remembers a revocation has synchronized, neither it nor the database accepts the token. */
final class RevokedTokensStayRevoked implements Invariant {
    @Override
    public void onTokensSynchronized(
            RevocationRule.Known before, RevocationRule.Known after, RevocationRule.Known database) {
        require(Collections.disjoint(before.revoked(), after.valid()), () -> "a node accepts a revoked token again");
        require(after.revoked().containsAll(before.revoked()), () -> "a node forgets a revocation");
        require(Collections.disjoint(before.revoked(), database.valid()), () -> "the database keeps a revoked token");
        require(Collections.disjoint(database.revoked(), after.valid()), () -> "a node ignores a revocation");
    }
}
