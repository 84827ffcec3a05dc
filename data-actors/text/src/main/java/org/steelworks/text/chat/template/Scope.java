package org.steelworks.text.chat.template;

import java.util.HashMap;
import java.util.Map;
import org.steelworks.text.chat.template.value.Run;
import org.steelworks.text.chat.template.value.Undefined;

/** A variable scope. Variables set inside a loop or macro are not visible outside it. */
final class Scope {
    private final Run run;
    private final Scope around;
    private final Map<String, Object> names = new HashMap<>();

    Scope(Run run, Scope around) {
        this.run = run;
        this.around = around;
    }

    Scope within() {
        return new Scope(run, this);
    }

    Run run() {
        return run;
    }

    Object get(String name) {
        for (Scope scope = this; scope != null; scope = scope.around) {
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
