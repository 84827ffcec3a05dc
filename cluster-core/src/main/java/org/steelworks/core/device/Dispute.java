package org.steelworks.core.device;

import java.util.List;
import org.steelworks.core.reason.Reason;

/**
 * An audit whose results differed, although no device could be blamed.
 *
 * @param devices see {@link Finding#device}. Empty if a replay differed from the ledger
 */
public record Dispute(String job, List<String> devices, Reason reason, long sinceMs) {
    public Dispute {
        devices = List.copyOf(devices);
    }
}
