package org.steelworks.core.step;

import java.util.List;
import org.steelworks.core.leaf.LeafRange;

/**
 * A member's additional work in an audited step.
 *
 * @param ranges the other members' leaf ranges that it computes too
 * @param probes how many fixed inputs the optimizer's device code gets
 */
public record AuditTask(long step, List<LeafRange> ranges, int probes) {
    public static final AuditTask NONE = new AuditTask(-1, List.of(), 0);

    public boolean needs(long blockStep, int leaf) {
        return blockStep == step && ranges.stream().anyMatch(range -> range.contains(leaf));
    }
}
