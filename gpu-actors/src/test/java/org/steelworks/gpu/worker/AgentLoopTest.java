package org.steelworks.gpu.worker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.SleepingMillisIdleStrategy;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class AgentLoopTest {
    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
    private final AgentLoop loop =
            new AgentLoop(new SleepingMillisIdleStrategy(1), error -> events.add("fatal " + error.getMessage()));

    private boolean hasPeers = true;

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldPollFasterAfterATaskOnlyIfAPeerMayAnswer(boolean peers) throws Exception {
        hasPeers = peers;
        AgentLoop observed = new AgentLoop(new RecordingIdleStrategy(), error -> events.add("fatal"));
        observed.execute(() -> events.add("task"));

        observed.start(new RecordingPoller(() -> 0));

        assertThat(nextEvents(2)).containsExactly("task", peers ? "reset" : "sleep");
        observed.close();
    }

    @Test
    void shouldRunTasksInOrderOnTheThreadThatPolls() throws Exception {
        loop.start(new RecordingPoller(() -> 0));
        for (int i = 0; i < 3; i++) {
            int number = i;
            loop.execute(
                    () -> events.add(number + " on " + Thread.currentThread().getName()));
        }

        assertThat(nextEvents(3)).containsExactly("0 on steel-agent", "1 on steel-agent", "2 on steel-agent");
        loop.close();
    }

    @Test
    void shouldCloseThePollerOnTheAgentThreadBeforeCloseReturns() {
        loop.start(new RecordingPoller(() -> 0));

        loop.close();

        assertThat(events).containsExactly("closed on steel-agent");
    }

    @Test
    void shouldCloseThePollerAfterAFailure() throws Exception {
        loop.start(new RecordingPoller(() -> {
            throw new IllegalStateException("the network is gone");
        }));

        assertThat(nextEvents(2)).containsExactly("fatal the network is gone", "closed on steel-agent");
        loop.close();
        assertThat(events).isEmpty();
    }

    @Test
    void shouldReturnFromCloseEvenIfThePollerFailsToClose() throws Exception {
        loop.start(new AgentLoop.Poller() {
            @Override
            public int doWork(long nowNs) {
                return 0;
            }

            @Override
            public boolean hasPeers() {
                return hasPeers;
            }

            @Override
            public void close() {
                Thread.currentThread().setUncaughtExceptionHandler((thread, error) -> events.add(error.getMessage()));
                throw new IllegalStateException("cannot be closed");
            }
        });

        loop.close();

        assertThat(nextEvents(1)).containsExactly("cannot be closed");
    }

    private List<String> nextEvents(int count) throws InterruptedException {
        List<String> nextEvents = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            nextEvents.add(events.poll(30, TimeUnit.SECONDS));
        }
        return nextEvents;
    }

    private interface Work {
        int run();
    }

    private final class RecordingIdleStrategy implements IdleStrategy {
        @Override
        public void idle(int workCount) {
            if (workCount > 0) {
                reset();
            } else {
                idle();
            }
        }

        @Override
        public void idle() {
            events.add("sleep");
            LockSupport.parkNanos(1_000_000);
        }

        @Override
        public void reset() {
            events.add("reset");
        }
    }

    private final class RecordingPoller implements AgentLoop.Poller {
        private final Work work;

        RecordingPoller(Work work) {
            this.work = work;
        }

        @Override
        public int doWork(long nowNs) {
            return work.run();
        }

        @Override
        public boolean hasPeers() {
            return hasPeers;
        }

        @Override
        public void close() {
            events.add("closed on " + Thread.currentThread().getName());
        }
    }
}
