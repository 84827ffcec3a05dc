package org.steelworks.ops.jobs.train;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.steelworks.ops.run.files.CheckpointScrub;

/**
 * Periodically verifies a run's checkpoints during training. Blocks on disk I/O, so spawn it on the blocking
 * dispatcher.
 */
final class Scrubber {
    enum Command {
        TICK
    }

    private Scrubber() {}

    /**
     * Creates the behaviour.
     *
     * @param interval the interval between checks, each of which reads one checkpoint; zero disables them
     * @param onFault receives each fault
     */
    static Behavior<Command> create(Path checkpoints, Duration interval, Consumer<CheckpointScrub.Fault> onFault) {
        if (interval.isZero()) {
            return Behaviors.empty();
        }
        return Behaviors.withTimers(timers -> {
            timers.startTimerWithFixedDelay(Command.TICK, interval);
            CheckpointScrub[] scrub = new CheckpointScrub[1];
            return Behaviors.receive((context, tick) -> {
                try {
                    if (scrub[0] == null && Files.isDirectory(checkpoints)) {
                        scrub[0] = new CheckpointScrub(checkpoints);
                    }
                    Optional<CheckpointScrub.Fault> fault = scrub[0] == null ? Optional.empty() : scrub[0].checkNext();
                    fault.ifPresent(onFault);
                } catch (IOException e) {
                    context.getLog().warn("the checkpoints in {} cannot be checked: {}", checkpoints, e.toString());
                }
                return Behaviors.same();
            });
        });
    }
}
