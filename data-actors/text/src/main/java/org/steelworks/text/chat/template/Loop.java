package org.steelworks.text.chat.template;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.text.chat.template.value.TextBuilder;
import org.steelworks.text.chat.template.value.Values;

/**
 * A {@code for} statement.
 *
 * @param condition the element filter, or null for none
 * @param otherwise the {@code else} body, which is rendered if no elements remain
 */
record Loop(int line, Target target, Expression values, Expression condition, Statement body, Statement otherwise)
        implements Statement {

    @Override
    public Then write(Scope scope, TextBuilder out) {
        scope.run().at(line);
        List<?> list = Values.list(scope.run(), values.in(scope));
        if (condition != null) {
            list = chosen(list, scope);
        }
        if (list.isEmpty()) {
            return otherwise.write(scope.within(), out);
        }
        Object[] known = {null};
        for (int i = 0; i < list.size(); i++) {
            scope.run().at(line);
            Scope round = scope.within();
            target.set(round, list.get(i));
            round.set("loop", new LoopPlace(list, i, known));
            if (body.write(round, out) == Then.BEHIND_LOOP) {
                break;
            }
        }
        return Then.ON;
    }

    private List<?> chosen(List<?> list, Scope scope) {
        List<Object> chosen = new ArrayList<>();
        for (Object value : list) {
            Scope round = scope.within();
            target.set(round, value);
            if (Values.isTrue(condition.in(round))) {
                chosen.add(value);
            }
        }
        return chosen;
    }
}
