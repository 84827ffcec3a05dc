package org.steelworks.core.job;

import java.util.List;
import org.steelworks.core.alert.Acknowledgement;
import org.steelworks.core.device.DeviceRecord;
import org.steelworks.core.witness.JournalMark;
import org.steelworks.core.witness.Recovery;

/**
 * The state of a {@link JobTable}, as the journal's snapshots store it. Fields may only be added.
 *
 * @param recovery null if the journal has never gone back
 * @param last the event with which the snapshot is stored. The other fields do not include it
 * @param event the sequence number of that event
 * @param acknowledgements empty if absent
 */
public record TableSnapshot(
        long fence,
        String schedulerAddress,
        String schedulerName,
        boolean expectsAlive,
        JournalMark mark,
        long restoredMs,
        Recovery recovery,
        List<JobRecord> jobs,
        long devicesVersion,
        DeviceRecord.Stored devices,
        JobEvent.Alive last,
        long event,
        List<Acknowledgement> acknowledgements) {
    public TableSnapshot {
        acknowledgements = acknowledgements == null ? List.of() : acknowledgements;
    }
}
