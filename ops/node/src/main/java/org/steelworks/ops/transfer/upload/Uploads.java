package org.steelworks.ops.transfer.upload;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.ops.run.identity.UploadId;

/** The uploads of a control node: its store, the jobs that need them, and the copies on other control nodes. */
public record Uploads(UploadStore store, UploadReferences references, UploadReplicator replicator) {
    private static final Logger LOG = LoggerFactory.getLogger(Uploads.class);
    private static final Duration INITIAL_DELAY = Duration.ofSeconds(10);
    private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(30);

    /** Repeats the sweep until the actor system ends. */
    public void sweepRegularly() {
        ActorSystem<?> system = references.system();
        system.scheduler()
                .scheduleWithFixedDelay(
                        INITIAL_DELAY,
                        SWEEP_INTERVAL,
                        this::sweep,
                        system.dispatchers().lookup(DispatcherSelector.blocking()));
    }

    /**
     * Renews the uploads that jobs need, fetches any that this node missed while offline, and deletes expired ones.
     * Deletes nothing while the scheduler is unavailable. Blocks.
     */
    public void sweep() {
        try {
            List<UploadId> stored = store.all();
            if (stored.isEmpty() && replicator.equals(UploadReplicator.NONE)) {
                return;
            }
            Set<UploadId> needed = references.find().keySet();
            for (UploadId upload : needed) {
                if (!store.touch(upload)) {
                    replicator.fetch(upload);
                }
            }
            for (UploadId upload : stored) {
                if (!needed.contains(upload) && store.expire(upload)) {
                    LOG.info("Upload {}/{} expired and was removed", upload.space(), upload.id());
                }
            }
        } catch (UploadRefused e) {
            // The cluster status already reports an unavailable scheduler.
            LOG.debug("The check for expired uploads is postponed", e);
        } catch (IOException | RuntimeException e) {
            LOG.warn("The check for expired uploads failed and will be repeated: {}", e.toString());
        }
    }
}
