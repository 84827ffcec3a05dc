package org.steelworks.core.step;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;

/** The requests of a member whose peer or feed is far away. */
class DistantPeerTest {
    private static final long MS = 1_000_000;
    private static final int BUCKETS = 20;

    private final List<String> requests = new ArrayList<>();
    private final Member self = new Member(new WorkerId("b", 0), 1);
    private final GenerationPlan plan = new GenerationPlan(
            new Generation(
                    1,
                    List.of(new Member(new WorkerId("a", 0), 1), self),
                    List.of(new LeafRange(0, 1), new LeafRange(1, 2)),
                    Collections.nCopies(BUCKETS, new int[] {0, 1})),
            Base.initial(),
            null,
            0,
            new int[BUCKETS],
            9,
            false,
            -1,
            0,
            null,
            0,
            null,
            "",
            0,
            null);

    @ParameterizedTest
    @CsvSource({"0, 2", "10, 4", "50, 8", "200, 8"})
    void shouldFetchMoreStateAtOnceFromADistantPeer(long roundTripMs, int buckets) {
        BackgroundStateFetcher fetcher = new BackgroundStateFetcher();
        fetcher.enterGeneration(plan, 1, bucket -> false);

        fetcher.requestStates(plan, 0, bucket -> true, port(roundTripMs * MS), 0);

        assertThat(requests).hasSize(buckets).containsOnly("requestItems");
    }

    @Test
    void shouldNotRequestTokensAgainWhileTheyArriveInBursts() {
        MemberContext context = new MemberContext();
        context.enterGeneration(plan, self, new LeafTree(2));
        context.startAfter(0);
        BlockWindow blocks = new BlockWindow(context, new MemberAudit(context, port(0)), port(0));
        blocks.requestAgain(50 * MS);
        assertThat(requests).as("the feed has not answered yet").hasSize(1);

        blocks.add(2, 1, 200 * MS);
        blocks.requestAgain(599 * MS);
        assertThat(requests).hasSize(1);
        blocks.requestAgain(600 * MS);
        assertThat(requests).containsExactly("requestBlocks", "requestBlocks");
    }

    private StepPort port(long roundTripNs) {
        return (StepPort) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {StepPort.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("roundTripNs")) {
                        return roundTripNs;
                    }
                    requests.add(method.getName());
                    return null;
                });
    }
}
