package org.steelworks.core.device;

import java.util.Collection;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** What a slot, a run or an operator says about a device. It waits in the {@link ObservationQueue} for the journal. */
public sealed interface Observation {
    /** What an observation is about. A later observation of a subject replaces one that still waits. */
    sealed interface Subject {}

    record Worker(String name) implements Subject {}

    record Job(String id) implements Subject {}

    record Request(String worker, Requester requester) implements Subject {}

    /** The slot that has reported a device. */
    interface Slot {
        /** Replaces the slot's copy of its exclusion, if that is still {@code expected}. Null stands for none. */
        void replaceExclusion(@Nullable Exclusion expected, @Nullable Exclusion next);
    }

    /** The operator who waits for a readmission. The requesters of a repeated request must be equal. */
    interface Requester {
        void onLifted();

        void onNothingToLift();
    }

    Subject subject();

    /** Returns the events that the observation adds to the record. */
    List<DeviceEvent> decide(DeviceRecord record, Collection<DeviceRecord.Present> present, long nowMs);

    /** Called once the observation's events are durable. */
    default void onJournalled() {}

    /** Called instead if the observation adds nothing to the record. */
    default void onUnchanged(DeviceReport record) {}

    /** A slot's device. The slot's copy of its exclusion is corrected once the record has nothing to adopt from it. */
    record Reported(DeviceRecord.Present device, Slot slot) implements Observation {
        @Override
        public Subject subject() {
            return new Worker(device.worker());
        }

        @Override
        public List<DeviceEvent> decide(DeviceRecord record, Collection<DeviceRecord.Present> present, long nowMs) {
            return record.onPresent(device);
        }

        @Override
        public void onUnchanged(DeviceReport record) {
            Exclusion recorded =
                    record.exclusionOf(device.worker(), device.gpu()).orElse(null);
            if (!Objects.equals(recorded, device.mark())) {
                slot.replaceExclusion(device.mark(), recorded);
            }
        }
    }

    record Disputed(Dispute dispute) implements Observation {
        @Override
        public Subject subject() {
            return new Job(dispute.job());
        }

        @Override
        public List<DeviceEvent> decide(DeviceRecord record, Collection<DeviceRecord.Present> present, long nowMs) {
            return record.onDispute(dispute);
        }
    }

    /** @param mayExclude whether the settings allow an automatic exclusion */
    record Found(Finding finding, boolean mayExclude) implements Observation, Subject {
        /** Only its own repetition replaces a finding. */
        @Override
        public Subject subject() {
            return this;
        }

        @Override
        public List<DeviceEvent> decide(DeviceRecord record, Collection<DeviceRecord.Present> present, long nowMs) {
            return record.onFinding(finding, mayExclude, present);
        }
    }

    /** @param gpu see {@link SlotCensus#gpuOf} */
    record Readmission(String worker, String gpu, Requester requester) implements Observation {
        @Override
        public Subject subject() {
            return new Request(worker, requester);
        }

        @Override
        public List<DeviceEvent> decide(DeviceRecord record, Collection<DeviceRecord.Present> present, long nowMs) {
            return record.onReadmission(worker, gpu, nowMs);
        }

        @Override
        public void onJournalled() {
            requester.onLifted();
        }

        @Override
        public void onUnchanged(DeviceReport record) {
            requester.onNothingToLift();
        }
    }
}
