package org.steelworks.core.simulation;

import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntUnaryOperator;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.spec.FeedbackSpec;
import org.steelworks.core.spec.ObjectiveSpec;

/**
 * The random outside world of a job with recorded replies, and its record. The job's reference run becomes a read-only
 * replay of the durable entries, so the usual invariants compare every worker's weights and every ledger line with it.
 */
public final class SimEnvironment {
    static final Reason AWAY = Reason.plain("the environment is away");
    static final String FAILURE = "the environment keeps failing";
    static final String DAMAGE = "the record is damaged";

    /** Whether each control node has its own copy of the folder. */
    public final boolean isReplicated;

    /** Replies use their own generator, which leaves the draws of other schedules as they are. */
    final SplittableRandom random;

    SimReplyStore store = new SimReplyStore();
    long awayUntilNs;

    /** The step from which the environment fails for the first leaf. */
    long failsFromStep = Long.MAX_VALUE;

    /** The step from which the record cannot be read. */
    long damagedFromStep = Long.MAX_VALUE;

    int livePlays;

    private final SimJob job;

    private SimEnvironment(SimJob job, boolean isReplicated) {
        this.job = job;
        this.isReplicated = isReplicated;
        this.random = new SplittableRandom(SimValues.mix(job.world.seed));
    }

    static void addTo(SimJob job, boolean isReplicated) {
        job.environment = new SimEnvironment(job, isReplicated);
        job.reference = job.reference.withReplies(job.environment.store);
    }

    static ObjectiveSpec objective() {
        ObjectiveSpec.Grpo grpo = new ObjectiveSpec.Grpo(
                2, 8, 8, 1, 1, 0.2, 0, 0, true, ObjectiveSpec.Mean.TOKEN, "", List.of("judge"), false, false);
        return new ObjectiveSpec(16, grpo.withFeedback(new FeedbackSpec(true, 1, List.of(), null)));
    }

    /** A standby takes over. It was silent, so it may lack entries that were acknowledged. */
    void failOverToStaleCopy(IntUnaryOperator keptOfSoMany) {
        store = store.staleCopy(job.ledger.size(), keptOfSoMany);
        job.replaceReference(job.reference.withReplies(store));
        job.world.count(Situation.REPLIES_LOST_IN_A_FAILOVER);
    }

    public boolean explains(JobView failed) {
        return (failsFromStep < Long.MAX_VALUE && failed.reason().contains(FAILURE))
                || (damagedFromStep < Long.MAX_VALUE && failed.reason().contains(DAMAGE));
    }
}
