package org.steelworks.core.node;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.database.JournalSchema;
import org.steelworks.core.io.Daemons;
import org.steelworks.core.job.JobSettings;

/**
 * Opens the job journal in the background for a control node that starts while the database is down. The node still
 * joins the cluster, because the others need its vote and its workers can train.
 */
final class DeferredJournalOpener {
    private static final Logger LOG = LoggerFactory.getLogger(DeferredJournalOpener.class);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private DeferredJournalOpener() {}

    /**
     * Opens the journal, or defers that if the database is unreachable and the node has seed nodes to join.
     *
     * @return whether the journal is open
     * @throws IllegalStateException if the failure is permanent, or if there is no other node to manage the jobs
     */
    static boolean open(NodeSettings settings) {
        try {
            JobSettings jobs = settings.jobs();
            JournalSchema.ensure(jobs.database(), jobs.hasLostDir() ? List.of(settings.dir()) : jobs.witnessDirs());
            return true;
        } catch (JournalSchema.Unavailable e) {
            if (settings.seedNodes().isEmpty()) {
                throw e;
            }
            LOG.warn("{}. The node joins the others meanwhile, and keeps trying", e.getMessage());
            return false;
        }
    }

    /**
     * Retries in the background until the journal is open.
     *
     * @param isClosed whether the node has shut down
     * @param onFailure receives the cause of a permanent failure
     */
    static void retryInBackground(JobSettings jobs, BooleanSupplier isClosed, Consumer<String> onFailure) {
        Daemons.start("steel-late-journal", () -> {
            while (!isClosed.getAsBoolean()) {
                try {
                    TimeUnit.MILLISECONDS.sleep(RETRY_INTERVAL.toMillis());
                    JournalSchema.ensure(jobs.database(), jobs.witnessDirs());
                    LOG.info("The job journal answers now");
                    return;
                } catch (JournalSchema.Unavailable e) {
                    LOG.debug("The job journal is still unavailable", e);
                } catch (InterruptedException e) {
                    return;
                } catch (IllegalStateException e) {
                    onFailure.accept(e.getMessage());
                    return;
                }
            }
        });
    }
}
