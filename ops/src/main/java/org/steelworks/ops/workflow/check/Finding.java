package org.steelworks.ops.workflow.check;

import org.steelworks.core.spec.Keyed;

/**
 * A difference between the server and the model.
 *
 * @param fails whether it means that the server does not run the model
 * @param text what differs, and what to do
 */
record Finding(Cause cause, boolean fails, String text) {
    /** The likely cause. */
    enum Cause implements Keyed {
        TEMPLATE,
        BOS,
        THINKING,
        STOP,
        SAMPLING,
        WEIGHTS,
        /** Numbers that are not finite. */
        OVERFLOW,
        QUANTIZATION,
        TOOLS,
        /** The server has refused a request. */
        REFUSAL
    }
}
