package org.steelworks.core.run;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.core.device.DeviceHistory;
import org.steelworks.core.device.Trust;
import org.steelworks.core.device.Work;

/**
 * Gives a new coordinator its {@link DeviceHistory}. The folder's history may lack generations that the journal has: a
 * coordinator may have died after it journalled a plan and before it stored the record, or the disk was full. The
 * members of those generations may have trained.
 */
final class DeviceHistoryRecovery {
    private final RunState journal;
    private final RunStorage.History folder;
    /** Whether the ledger has steps of a release that kept no history. */
    private final boolean predatesHistories;

    private final DeviceHistory known;

    /** @param lastGeneration see {@link RunAssignment#lastGeneration} */
    DeviceHistoryRecovery(RunState journal, RunStorage.History folder, long lastGeneration) {
        this.journal = journal;
        this.folder = folder;
        long newestGeneration =
                journal.plan() == null ? 0 : journal.plan().generation().number();
        DeviceHistory stored = folder.audits().devices().inJournalWith(Math.max(newestGeneration, lastGeneration));
        this.predatesHistories = stored.equals(DeviceHistory.EMPTY) && folder.lastRecordedStep() > 0;
        this.known = predatesHistories
                ? stored.plus(Stream.of(Work.ofUnknownWorkers(folder.lastRecordedStep(), Trust.State.UNCHECKED)))
                : stored;
    }

    /** Returns what the folder says about the run's steps. */
    DeviceHistory known() {
        return known;
    }

    /** Returns the known history with the generations that it lacks, or empty if it lacks none. */
    Optional<DeviceHistory> completed(WorkerDevices devices, long nowMs) {
        List<FormedGeneration> missing = missingGenerations();
        if (missing.isEmpty()) {
            return Optional.empty();
        }
        DeviceHistory history = known;
        for (FormedGeneration formed : missing) {
            history = formed.addTo(history, devices, folder.lastRecordedStep(), nowMs);
        }
        return Optional.of(history.backdatedTo(known));
    }

    private List<FormedGeneration> missingGenerations() {
        if (journal.plan() == null || journal.ended() != null) {
            return List.of();
        }
        FormedGeneration newest = FormedGeneration.of(journal.plan());
        Stream<FormedGeneration> earlier = predatesHistories
                ? Stream.empty()
                : journal.generations().stream().filter(formed -> formed.number() < newest.number());
        return Stream.concat(earlier, Stream.of(newest))
                .filter(formed -> formed.number() > folder.audits().supersededGeneration())
                .filter(formed -> known.lacks(formed.number()))
                .toList();
    }
}
