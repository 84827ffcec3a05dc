package org.steelworks.ops.node.process;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.io.Futures;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.ops.transfer.copy.RunCopies;

/**
 * The file transfers that a node makes for one worker whose run is coordinated on another machine: fetching the state to start
 * from, and sending checkpoint parts. Used on the thread of the slot's actor.
 */
final class SlotTransfers {
    private static final Logger LOG = LoggerFactory.getLogger(SlotTransfers.class);

    private final WorkerId worker;
    private final RunCopies copies;
    /** Steps whose checkpoint parts are on their way to the coordinator's machine. */
    private final List<Long> uploadingSteps = new ArrayList<>();

    private boolean fetching;

    SlotTransfers(WorkerId worker, RunCopies copies) {
        this.worker = worker;
        this.copies = copies;
    }

    boolean isFetching() {
        return fetching;
    }

    /** Starts downloading the files that the plan starts from. Call {@link #onFetched} when the result completes. */
    CompletionStage<Done> fetch(RunSetup setup, GenerationPlan plan) {
        fetching = true;
        return copies.fetch(setup, plan, worker.node());
    }

    /** @param failure null after a success */
    void onFetched(Throwable failure) {
        fetching = false;
        if (failure != null) {
            LOG.warn(
                    "worker {}: the files that its run starts from cannot be copied: {}",
                    worker,
                    causeMessage(failure));
        }
    }

    /** Starts uploading a checkpoint part. Call {@link #onSent} when the result completes. */
    CompletionStage<Done> send(WorkerProtocol.Saved part) {
        uploadingSteps.add(part.step());
        return copies.send(part);
    }

    /**
     * Records the end of an upload and returns the report to forward to the coordinator.
     *
     * @param failure the error, or null on success
     */
    WorkerProtocol.PartReport onSent(WorkerProtocol.Saved part, Throwable failure) {
        uploadingSteps.remove(Long.valueOf(part.step()));
        return failure == null
                ? part
                : new WorkerProtocol.SaveFailed(
                        part.run(),
                        part.member(),
                        part.generation(),
                        part.step(),
                        "its part was not copied to the run's checkpoints: " + causeMessage(failure));
    }

    /**
     * Adjusts a heartbeat for transfers. Downloaded bytes count as progress, and a checkpoint part counts as saved only
     * after its upload completes.
     */
    StepNotice.Heartbeat adjustHeartbeat(StepNotice.Heartbeat heartbeat) {
        Progress progress = fetching ? heartbeat.progress().plusReceived(copies.fetchedBytes()) : heartbeat.progress();
        long savedThrough = heartbeat.savedThrough();
        if (!uploadingSteps.isEmpty()) {
            savedThrough = Math.min(savedThrough, Collections.min(uploadingSteps) - 1);
        }
        return new StepNotice.Heartbeat(heartbeat.generation(), progress, savedThrough, heartbeat.missing());
    }

    private static String causeMessage(Throwable failure) {
        return Futures.message(failure.getCause() == null ? failure : failure.getCause());
    }
}
