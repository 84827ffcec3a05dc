package org.steelworks.core.node;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** Which members must go because of their names: workers are told apart by the name of their node, so two of one name mix them up. */
final class NameRule {
    private NameRule() {}

    /** @param address {@code host:port} */
    record Named(String node, String address) {}

    /** @param reason with what to do */
    record Refused(Named member, Reason reason) {}

    /** @param members that are in the cluster or come in, the oldest first: it keeps its name */
    static List<Refused> refused(List<Named> members) {
        Map<String, Named> owners = new HashMap<>();
        List<Refused> refused = new ArrayList<>();
        for (Named member : members) {
            Named owner = owners.putIfAbsent(member.node(), member);
            if (owner != null) {
                refused.add(new Refused(
                        member, ReasonCode.NAME_TAKEN.of(member.node(), member.address(), owner.address())));
            }
        }
        return refused;
    }
}
