package org.steelworks.ops.admin.join;

import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.node.Revocations;

/**
 * The control nodes' immutable record of the cluster's machines. Each change increments the version.
 *
 * @param enrolled the enrolled machines by name
 * @param named the machines with a join file that have contacted a control node
 * @param uses the number of consumed uses by invitation id
 * @param dataKeys the data keys, empty until the first rotation. The first key encrypts, and all keys decrypt.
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
     * @param issued the issue time of all its certificates
     */
    record Machine(String key, String invitation, List<String> roles, Instant issued) {}

    Registry enrol(String name, Machine machine) {
        Map<String, Machine> machines = new HashMap<>(enrolled);
        machines.put(name, machine);
        Map<String, Integer> updatedUses = new HashMap<>(uses);
        updatedUses.merge(machine.invitation(), 1, Integer::sum);
        return new Registry(version + 1, machines, named, updatedUses, revokedInvitations, revoked, dataKeys);
    }

    Registry name(String name) {
        return new Registry(version + 1, enrolled, with(named, name), uses, revokedInvitations, revoked, dataKeys);
    }

    /** Revokes a name's certificates issued up to {@code time}. Also revokes its enrolment, even if that is later. */
    Registry revoke(String name, Instant time) {
        Map<String, Machine> machines = new HashMap<>(enrolled);
        Machine machine = machines.remove(name);
        Instant until = machine != null && machine.issued().isAfter(time) ? machine.issued() : time;
        Set<String> names = new HashSet<>(named);
        names.remove(name);
        Revocations all = revoked.merge(new Revocations(Map.of(name, until)));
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

    /** Omits secrets. */
    @Override
    public String toString() {
        return "registry " + version;
    }
}
