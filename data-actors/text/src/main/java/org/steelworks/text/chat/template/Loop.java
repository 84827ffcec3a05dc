package org.steelworks.text.chat.template;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.text.chat.template.value.TextBuilder;
import org.steelworks.text.chat.template.value.Values;

/**
 * A {@code for} statement.
 *
 * @param condition the element filter, or null for none
 * @param elseBody the {@code else} body, which is rendered if no elements remain
 */
record Loop(int line, Target target, Expression values, Expression condition, Statement body, Statement elseBody)
        implements Statement {

    @Override
    public Flow execute(Scope scope, TextBuilder out) {
        scope.context().enterLine(line);
        List<?> list = Values.list(scope.context(), values.evaluate(scope));
        if (condition != null) {
            list = filtered(list, scope);
        }
        if (list.isEmpty()) {
            return elseBody.execute(scope.child(), out);
        }
        Object[] lastChangedArgs = {null};
        for (int i = 0; i < list.size(); i++) {
            scope.context().enterLine(line);
            Scope iterationScope = scope.child();
            target.set(iterationScope, list.get(i));
            iterationScope.set("loop", new LoopContext(list, i, lastChangedArgs));
            if (body.execute(iterationScope, out) == Flow.BREAK) {
                break;
            }
        }
        return Flow.NORMAL;
    }

    private List<?> filtered(List<?> list, Scope scope) {
        List<Object> filtered = new ArrayList<>();
        for (Object value : list) {
            Scope iterationScope = scope.child();
            target.set(iterationScope, value);
            if (Values.isTruthy(condition.evaluate(iterationScope))) {
                filtered.add(value);
            }
        }
        return filtered;
    }
}
