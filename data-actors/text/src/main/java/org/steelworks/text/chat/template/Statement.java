package org.steelworks.text.chat.template;

import java.util.List;
import org.steelworks.text.chat.template.value.TextBuilder;

/** A compiled template statement. */
interface Statement {
    /**
     * The control flow after a statement. {@code ON} proceeds normally, {@code NEXT_ROUND} is {@code continue}, and
     * {@code BREAK} is {@code break}.
     */
    enum Flow {
        NORMAL,
        CONTINUE,
        BREAK
    }

    Flow execute(Scope scope, TextBuilder out);

    static Statement sequence(List<Statement> statements) {
        return (scope, out) -> {
            for (Statement statement : statements) {
                Flow flow = statement.execute(scope, out);
                if (flow != Flow.NORMAL) {
                    return flow;
                }
            }
            return Flow.NORMAL;
        };
    }
}
