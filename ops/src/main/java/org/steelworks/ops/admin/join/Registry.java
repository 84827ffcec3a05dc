package org.steelworks.ops.admin.join;

import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.node.Revocations;

/**
 * What the control nodes know about the cluster's machines. Each change has the next version.
 *
 * @param enrolled machines by name
 * @param named machines with a join file that have contacted a control node
 * @param uses spent, by the id of the invitation
 * @param dataKeys the first encrypts and all decrypt; empty until the first rotation
 */
record Registry(
        long version,
        Map<String, Machine> enrolled,
        Set<String> named,
        Map<String, Integer> uses,
        Set<String> revokedInvitations,
        Revocations revoked,
        List<String> dataKeys) {
    static final Registry EMPTY = new Registry(0, Map.of(), Set.of(), Map.of(), Set.of(), Revocations.NONE, List.of());

    /**
     * An enrolled machine.
     *
     * @param key its public key, in Base64
     * @param issued the time in all its certificates
     */
    record Machine(String key, String invitation, List<String> roles, Instant issued) {}

    Registry enrol(String name, Machine machine) {
        Map<String, Machine> machines = new HashMap<>(enrolled);
        machines.put(name, machine);
        Map<String, Integer> spent = new HashMap<>(uses);
        spent.merge(machine.invitation(), 1, Integer::sum);
        return new Registry(version + 1, machines, named, spent, revokedInvitations, revoked, dataKeys);
    }

    Registry name(String name) {
        return new Registry(version + 1, enrolled, with(named, name), uses, revokedInvitations, revoked, dataKeys);
    }

    /** Revokes the certificates of a name that were issued up to a time, and its enrolment whenever that was. */
    Registry revoke(String name, Instant time) {
        Map<String, Machine> machines = new HashMap<>(enrolled);
        Machine machine = machines.remove(name);
        Instant until = machine != null && machine.issued().isAfter(time) ? machine.issued() : time;
        Set<String> names = new HashSet<>(named);
        names.remove(name);
        Revocations all = revoked.and(new Revocations(Map.of(name, until)));
        return new Registry(version + 1, machines, names, uses, revokedInvitations, all, dataKeys);
    }

    Registry revokeInvitation(String id) {
        return new Registry(version + 1, enrolled, named, uses, with(revokedInvitations, id), revoked, dataKeys);
    }

    Registry withDataKeys(List<String> keys) {
        return new Registry(version + 1, enrolled, named, uses, revokedInvitations, revoked, keys);
    }

    private static Set<String> with(Set<String> set, String value) {
        Set<String> all = new HashSet<>(set);
        all.add(value);
        return all;
    }

    /** Without its secrets. */
    @Override
    public String toString() {
        return "registry " + version;
    }
}
