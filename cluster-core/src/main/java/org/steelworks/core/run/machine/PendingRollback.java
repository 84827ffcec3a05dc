package org.steelworks.core.run.machine;

import java.util.List;
import org.steelworks.core.generation.Member;
import org.steelworks.core.reason.Reason;

/**
 * The cause of a rollback: replicas have diverged, or the run has read a corrupt shard.
 *
 * @param lastGoodStep the last step whose state is known to be good
 * @param suspects the suspects, one of which has the wrong state. Empty if the data was at fault
 */
public record PendingRollback(long lastGoodStep, Reason reason, List<Member> suspects) {}
