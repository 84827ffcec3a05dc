package org.steelworks.core.generation;

import java.util.List;
import org.steelworks.core.digest.Digest128;

/**
 * What one member computed in an audit.
 *
 * @param weights the digest of the weights that it computed with
 * @param ranges the digests of the fp32 leaf gradients and losses: of its own range, then of each range that it checked
 * @param probes the results of the optimizer's device code for fixed inputs; empty if the optimizer runs on the host
 */
public record AuditDigests(Digest128 weights, List<Digest128> ranges, List<Digest128> probes) {
    public AuditDigests {
        ranges = List.copyOf(ranges);
        probes = List.copyOf(probes);
    }
}
