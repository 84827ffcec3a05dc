package org.steelworks.text.chat.template;

import java.util.List;
import org.steelworks.text.chat.template.value.TextBuilder;

/** A compiled template statement. */
interface Statement {
    /**
     * The control flow after a statement. {@code ON} proceeds normally, {@code NEXT_ROUND} is {@code continue}, and
     * {@code BEHIND_LOOP} is {@code break}.
     */
    enum Flow {
        ON,
        NEXT_ROUND,
        BEHIND_LOOP
    }

    Flow write(Scope scope, TextBuilder out);

    static Statement all(List<Statement> parts) {
        return (scope, out) -> {
            for (Statement part : parts) {
                Flow flow = part.write(scope, out);
                if (flow != Flow.ON) {
                    return flow;
                }
            }
            return Flow.ON;
        };
    }
}
