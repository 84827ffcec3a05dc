package org.steelworks.core.simulation;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.steelworks.core.witness.RevocationRule;
import org.steelworks.core.witness.RevocationRule.Known;

/** The tokens of three control nodes and of their database. The production {@link RevocationRule} reconciles them. */
public final class SimTokens {
    private static final Known NONE = new Known(Set.of(), Set.of());

    private final SimWorld world;
    private final List<Known> nodes = new ArrayList<>(List.of(NONE, NONE, NONE));
    private final List<List<Known>> backups = new ArrayList<>();
    private Known database = NONE;
    private int issued;

    SimTokens(SimWorld world) {
        this.world = world;
    }

    /** One node creates a token, revokes one, or only synchronizes. */
    void step() {
        int node = world.random.nextInt(nodes.size());
        List<String> valid = nodes.get(node).valid().stream().sorted().toList();
        int action = world.random.nextInt(4);
        if (action == 0) {
            String token = "token-" + issued++;
            database = withValid(database, token);
            nodes.set(node, withValid(nodes.get(node), token));
        } else if (action == 1 && !valid.isEmpty()) {
            String token = valid.get(world.random.nextInt(valid.size()));
            database = withRevoked(database, token);
            nodes.set(node, withRevoked(nodes.get(node), token));
        } else {
            sync(node);
        }
    }

    private void sync(int node) {
        Known before = nodes.get(node);
        RevocationRule.Outcome outcome = RevocationRule.decide(before, database);
        world.countIf(!outcome.toRevoke().isEmpty(), Situation.REVOCATION_RESTORED);
        outcome.toRevoke().forEach(token -> database = withRevoked(database, token));
        outcome.toAdd().forEach(token -> database = withValid(database, token));
        nodes.set(node, outcome.agreed());
        world.observe(each -> each.onTokensSynchronized(before, outcome.agreed(), database));
    }

    private static Known withValid(Known known, String token) {
        Set<String> valid = new HashSet<>(known.valid());
        valid.add(token);
        return new Known(valid, known.revoked());
    }

    private static Known withRevoked(Known known, String token) {
        Set<String> valid = new HashSet<>(known.valid());
        Set<String> revoked = new HashSet<>(known.revoked());
        valid.remove(token);
        revoked.add(token);
        return new Known(valid, revoked);
    }

    void backUp() {
        List<Known> all = new ArrayList<>(nodes);
        all.add(database);
        backups.add(all);
    }

    void putBackDatabase() {
        database = fromBackup(nodes.size());
    }

    void putBackNode(int node) {
        nodes.set(node, fromBackup(node));
    }

    private Known fromBackup(int place) {
        int index = world.random.nextInt(backups.size() + 1);
        return index == backups.size() ? NONE : backups.get(index).get(place);
    }
}
