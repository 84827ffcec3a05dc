package org.steelworks.ops.run.files;

import java.util.HashSet;
import java.util.Set;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reward.AnsweredPrompt;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.ops.run.curves.RewardSignal;

/**
 * Adds the warnings about a run's rewards to its events, without repeating them at every step. No warning follows the
 * event of a failure, because the last event tells readers that the run has ended. Confined to the {@link RunIoThread}.
 */
final class RewardWarnings {
    private final RunEvents events;
    private final RewardSignal signal;
    private final boolean checksSignal;
    private final Set<String> reportedCodes = new HashSet<>();

    RewardWarnings(RunEvents events, RewardSignal signal, boolean checksSignal) {
        this.events = events;
        this.signal = signal;
        this.checksSignal = checksSignal;
    }

    /** Warns if the rewards up to a durable step give nothing to learn from. */
    void checkSignal(long step) {
        if (checksSignal && !events.hasRunFailed()) {
            Reason warning = signal.dueWarning(step);
            if (!warning.isEmpty()) {
                events.add(RunNotice.Type.WARNING, step, warning);
            }
        }
    }

    /** Every prompt repeats its worker's warnings, and workers may quote different errors for one cause. */
    void report(AnsweredPrompt prompt) {
        for (Reason warning : prompt.warning().items()) {
            if (!events.hasRunFailed() && reportedCodes.add(warning.code())) {
                events.add(RunNotice.Type.WARNING, prompt.step(), warning);
            }
        }
    }
}
