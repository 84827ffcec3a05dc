package org.steelworks.text.chat.template;

import java.util.HashMap;
import java.util.Map;
import org.steelworks.text.chat.template.value.RenderContext;
import org.steelworks.text.chat.template.value.Undefined;

/** A variable scope. Variables set inside a loop or macro are not visible outside it. */
final class Scope {
    private final RenderContext context;
    private final Scope parent;
    private final Map<String, Object> variables = new HashMap<>();

    Scope(RenderContext context, Scope parent) {
        this.context = context;
        this.parent = parent;
    }

    Scope child() {
        return new Scope(context, this);
    }

    RenderContext context() {
        return context;
    }

    Object get(String name) {
        for (Scope scope = this; scope != null; scope = scope.parent) {
            if (scope.variables.containsKey(name)) {
                return scope.variables.get(name);
            }
        }
        return new Undefined("'" + name + "' is undefined");
    }

    void set(String name, Object value) {
        variables.put(name, value);
    }
}
