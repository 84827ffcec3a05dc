package org.steelworks.core.job;

import java.util.List;
import org.steelworks.core.alert.Acknowledgement;
import org.steelworks.core.device.DeviceReport;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.witness.Recovery;
import org.steelworks.core.witness.WitnessLink;

/**
 * Reports whether jobs can be changed. Sent every 5 s and on each change to all actors registered under
 * {@link JobScheduler#NOTICES}. No notice for 15 s means that the cluster has no job scheduler.
 *
 * @param node the address of the scheduler's node
 * @param accepting whether submissions, stops and other changes are accepted. Jobs can be read either way
 * @param reason why changes are refused, or empty
 * @param sinceMs the wall-clock time at which this state began
 * @param devices the cluster's record of devices, or null until the journal has been read
 * @param acknowledgements those of alerts, or null like {@code devices}
 */
public record SchedulerNotice(
        String node,
        boolean accepting,
        Reason reason,
        long sinceMs,
        DeviceReport devices,
        Journal journal,
        List<Acknowledgement> acknowledgements)
        implements JobMessage {
    /**
     * @param database its URL without secrets
     * @param latencyMs how long its last write or health check took, or -1 before the first
     * @param recovery the last time that the journal had gone back, or null
     * @param problems the witnesses that do not take its changes
     */
    public record Journal(String database, long latencyMs, Recovery recovery, List<WitnessLink.Problem> problems) {
        public static final Journal UNKNOWN = new Journal("", -1, null, List.of());
    }
}
