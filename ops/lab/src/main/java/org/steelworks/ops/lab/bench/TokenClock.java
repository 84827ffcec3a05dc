package org.steelworks.ops.lab.bench;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.GenerationListener;

/** Records when each token of a sequence is generated, and counts down when the sequence ends. */
record TokenClock(List<Long> tokensNs, CountDownLatch ended) implements GenerationListener {
    @Override
    public boolean onToken(Completion.Token token) {
        tokensNs.add(System.nanoTime());
        return true;
    }

    @Override
    public void onEnd(Completion.FinishReason end) {
        ended.countDown();
    }

    @Override
    public void onFailure(RuntimeException cause) {
        ended.countDown();
        throw cause;
    }
}
