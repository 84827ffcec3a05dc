package org.steelworks.core.device;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.reason.Reason;

/** Builds histories and findings for tests. */
public final class Histories {
    public static final Reason WRONG = Reason.plain("wrong results");

    /** Unless it is changed, the work is unchecked, and has continued since step 1, time 100 and generation 1. */
    public static final class WorkBuilder {
        private final String worker;
        private String device;
        private long from = 1;
        private @Nullable Long to;
        private long recordedTo;
        private long sinceMs = 100;
        private @Nullable Long untilMs;
        private long generation = 1;
        private Trust.State state = Trust.State.UNCHECKED;
        private String foundBy = "";
        private @Nullable String sharedGpu;

        private WorkBuilder(String worker) {
            this.worker = worker;
            this.device = worker;
        }

        public WorkBuilder on(String gpu) {
            device = gpu;
            return this;
        }

        public WorkBuilder onUnknownDevice() {
            return on("");
        }

        public WorkBuilder from(long first) {
            from = first;
            return this;
        }

        public WorkBuilder steps(long first, long last) {
            to = last;
            return from(first);
        }

        public WorkBuilder recordedTo(long step) {
            recordedTo = step;
            return this;
        }

        public WorkBuilder since(long startMs) {
            sinceMs = startMs;
            return this;
        }

        public WorkBuilder during(long startMs, long endMs) {
            untilMs = endMs;
            return since(startMs);
        }

        /** Removes the device, the times and the generation, which the files of earlier releases lack. */
        public WorkBuilder undated() {
            return onUnknownDevice().during(0, 0).generation(0);
        }

        public WorkBuilder generation(long number) {
            generation = number;
            return this;
        }

        public WorkBuilder audited() {
            state = Trust.State.AUDITED;
            return this;
        }

        public WorkBuilder doubtful() {
            state = Trust.State.DOUBTFUL;
            return this;
        }

        public WorkBuilder foundBy(String job) {
            foundBy = job;
            return doubtful();
        }

        public WorkBuilder revokedBy(String job) {
            foundBy = job;
            state = Trust.State.UNCHECKED;
            return this;
        }

        public WorkBuilder sharing(String gpu) {
            sharedGpu = gpu;
            return this;
        }

        public Work build() {
            return new Work(
                    worker, device, from, to, recordedTo, sinceMs, untilMs, generation, state, foundBy, sharedGpu);
        }
    }

    private Histories() {}

    public static WorkBuilder work(String worker) {
        return new WorkBuilder(worker);
    }

    public static DeviceHistory history(WorkBuilder... work) {
        return new DeviceHistory(Stream.of(work).map(WorkBuilder::build).toList(), null);
    }

    /** Returns the history of a run that starts from step 10 of the run {@code parent}. */
    static DeviceHistory fork(DeviceHistory inherited, WorkBuilder... own) {
        return new DeviceHistory(history(own).work(), new DeviceHistory.Start("parent", 10, inherited.work()));
    }

    /** Returns workers whose names identify their devices. */
    static List<Participant> workers(String... names) {
        return Stream.of(names).<Participant>map(Participant.NamedDevice::new).toList();
    }

    /** Returns a proven finding that the job {@code finder} made at time 1000. */
    public static Finding finding(String device, String worker, long cleanMs, long liftedMs) {
        return new Finding(device, worker, "finder", WRONG, true, 1000, cleanMs, liftedMs);
    }

    static List<Finding> found(String worker, long cleanMs, long liftedMs) {
        return List.of(finding(worker, worker, cleanMs, liftedMs));
    }
}
