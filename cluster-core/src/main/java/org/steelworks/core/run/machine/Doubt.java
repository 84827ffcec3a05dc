package org.steelworks.core.run.machine;

import java.util.List;
import org.steelworks.core.generation.Member;
import org.steelworks.core.reason.Reason;

/**
 * Why the run must roll back: replicas of its state differ, or it has read a damaged shard.
 *
 * @param trusted last step whose state is not in doubt
 * @param members one of which has the wrong state; empty where the data was wrong
 */
public record Doubt(long trusted, Reason reason, List<Member> members) {}
