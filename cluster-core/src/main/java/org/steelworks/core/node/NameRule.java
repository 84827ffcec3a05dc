package org.steelworks.core.node;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Finds members that must leave because their node name is taken. Worker IDs contain the node name, so it must be
 * unique.
 */
final class NameRule {
    private NameRule() {}

    /** @param address {@code host:port} */
    record NamedMember(String node, String address) {}

    /** @param reason the cause and how to fix it */
    record Rejection(NamedMember member, Reason reason) {}

    /** @param members the current and joining members, oldest first. The oldest owner of a name keeps it */
    static List<Rejection> refused(List<NamedMember> members) {
        Map<String, NamedMember> owners = new HashMap<>();
        List<Rejection> refused = new ArrayList<>();
        for (NamedMember member : members) {
            NamedMember owner = owners.putIfAbsent(member.node(), member);
            if (owner != null) {
                refused.add(new Rejection(
                        member, ReasonCode.NAME_TAKEN.of(member.node(), member.address(), owner.address())));
            }
        }
        return refused;
    }
}
