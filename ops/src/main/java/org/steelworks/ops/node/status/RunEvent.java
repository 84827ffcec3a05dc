package org.steelworks.ops.node.status;

import org.steelworks.core.reason.Reason;
import org.steelworks.ops.platform.health.StatusMessage;

/**
 * Something worth telling about a run: a line of its {@code events.jsonl}.
 *
 * @param timeMs wall-clock time, milliseconds since 1970
 * @param job whose run
 * @param type spelled as there, such as {@code generation}, {@code lost}, {@code non_finite}
 * @param generation null where it does not apply
 * @param worker null where it does not apply
 * @param step null where it does not apply
 * @param reason why
 * @param recoverySeconds from an exit to the next decided step, null for other events
 */
public record RunEvent(
        long timeMs,
        String job,
        String type,
        Long generation,
        String worker,
        Long step,
        Reason reason,
        Double recoverySeconds)
        implements StatusMessage {}
