package org.steelworks.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.steelworks.core.id.RunId;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.protocol.ReplyExchange;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reward.ReplyRecord;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.step.WaitReporter;

/** Plays the episodes of a {@link SimWorker}'s leaves, with the production {@link ReplyExchange}. */
final class SimPlayer {
    private final SimWorker worker;
    private final SimDevice device;
    private final RunId run;
    private final SimWorld world;
    private final SimEnvironment environment;
    private final WaitReporter waits;

    /** Null unless the device is playing. */
    private Leaves current;

    SimPlayer(SimWorker worker, SimDevice device, RunId run) {
        this.worker = worker;
        this.device = device;
        this.run = run;
        this.world = worker.job.world;
        this.environment = worker.job.environment;
        this.waits = new WaitReporter(
                reason -> worker.slot.onFromProcess(new WorkerProtocol.Awaiting(run, worker.member, reason)));
    }

    /** Keeps the device busy until each leaf has its replies, and then passes them on, by leaf. */
    void play(long generation, long step, LeafRange leaves, long[] weights, Consumer<long[]> backward) {
        current = new Leaves(generation, step, leaves, weights, backward);
        poll(current, 0);
    }

    void cancel() {
        current = null;
    }

    void onTick() {
        waits.onTick(() -> current != null, world.now());
    }

    void onAnswer(WorkerProtocol.ReplyAnswer answer) {
        if (current != null && current.exchange != null && !device.isHung()) {
            current.onAnswer(answer);
        }
    }

    private void poll(Leaves leaves, long delayNs) {
        device.submit(
                Activity.COMPUTING,
                delayNs,
                () -> worker.runWhenUnpaused(() -> {
                    if (leaves.equals(current)) {
                        leaves.advance();
                    }
                    if (leaves.equals(current)) {
                        poll(leaves, world.tickNs(20 * MS));
                    }
                }));
    }

    private final class Leaves {
        private final long generation;
        private final long step;
        private final LeafRange range;
        private final long[] weights;
        private final Consumer<long[]> backward;
        private final SimValues values;
        private final long[] replies;
        private int leaf;
        private ReplyExchange<Long> exchange;

        /** Whether a live play has yet to end. Its entry is held back until then. */
        private boolean isLive;

        private long liveUntilNs;

        Leaves(long generation, long step, LeafRange range, long[] weights, Consumer<long[]> backward) {
            this.generation = generation;
            this.step = step;
            this.range = range;
            this.weights = weights;
            this.backward = backward;
            this.values = worker.job.referenceFor(generation);
            this.replies = new long[values.leaves];
            this.leaf = range.from();
        }

        void onAnswer(WorkerProtocol.ReplyAnswer answer) {
            if (isLive) {
                return;
            }
            world.countIf(answer instanceof WorkerProtocol.ReplyChunkWanted, Situation.ENTRY_IN_CHUNKS);
            try {
                exchange.onAnswer(answer);
                advance();
            } catch (RewardFailed e) {
                current = null;
                worker.machine().onFailed(e.getMessage());
            }
        }

        void advance() {
            if (isLive) {
                boolean isAway = world.now() < environment.awayUntilNs;
                waits.onWait(isAway ? SimEnvironment.AWAY : Reason.NONE);
                if (isAway || world.now() < liveUntilNs) {
                    return;
                }
                isLive = false;
                if (step >= environment.failsFromStep && leaf == 0) {
                    current = null;
                    worker.machine().onFailed(SimEnvironment.FAILURE);
                    return;
                }
            }
            if (exchange != null && exchange.isDone()) {
                replies[leaf++] = exchange.result();
                exchange = null;
            }
            if (leaf == range.to()) {
                current = null;
                backward.accept(replies);
                return;
            }
            if (exchange == null) {
                exchange = new ReplyExchange<>(
                        new WorkerProtocol.ReplySession(run, generation, values.replyKey(step, leaf)),
                        worker.member,
                        player(),
                        worker.slot::onFromProcess);
            }
            exchange.onTick(world.now());
        }

        private ReplyRecord.Player<Long> player() {
            long error = worker.job.devices.errorInStep(SimDeviceFaults.Fault.GRADIENTS, worker.id.slot(), step);
            SimEpisode episode =
                    new SimEpisode(values.policy(step, leaf, weights) ^ error, environment.random::nextLong);
            return new ReplyRecord.Player<>() {
                private final Set<String> played = new HashSet<>();
                private boolean hasPlayedLive;

                @Override
                public Optional<Long> repeat(String entry) {
                    assertThat(played.add(entry)).as("an entry is played once").isTrue();
                    Optional<Long> result = episode.repeat(entry);
                    world.count(result.isEmpty() ? Situation.UNFIT_ENTRY : Situation.REPEATED_ENTRY);
                    world.countIf(result.isPresent() && hasPlayedLive, Situation.OWN_ENTRY_CAME_SECOND);
                    return result;
                }

                @Override
                public ReplyRecord.Played<Long> playLive() {
                    assertThat(hasPlayedLive).as("a second live play").isFalse();
                    world.observe(each -> each.onLivePlay(worker, generation, step));
                    hasPlayedLive = true;
                    environment.livePlays++;
                    isLive = true;
                    boolean isSlow = !world.faultsEnded() && environment.random.nextInt(8) == 0;
                    liveUntilNs = world.now() + (isSlow ? environment.random.nextInt(800) * MS : 0);
                    ReplyRecord.Played<Long> result = episode.playLive();
                    played.add(result.entry());
                    return result;
                }
            };
        }
    }
}
