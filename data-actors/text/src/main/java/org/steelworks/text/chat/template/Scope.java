package org.steelworks.text.chat.template;

import java.util.HashMap;
import java.util.Map;
import org.steelworks.text.chat.template.value.RenderContext;
import org.steelworks.text.chat.template.value.Undefined;

/** A variable scope. Variables set inside a loop or macro are not visible outside it. */
final class Scope {
    private final RenderContext run;
    private final Scope parent;
    private final Map<String, Object> names = new HashMap<>();

    Scope(RenderContext run, Scope parent) {
        this.run = run;
        this.parent = parent;
    }

    Scope child() {
        return new Scope(run, this);
    }

    RenderContext run() {
        return run;
    }

    Object get(String name) {
        for (Scope scope = this; scope != null; scope = scope.parent) {
            if (scope.names.containsKey(name)) {
                return scope.names.get(name);
            }
        }
        return new Undefined("'" + name + "' is undefined");
    }

    void set(String name, Object value) {
        names.put(name, value);
    }
}
