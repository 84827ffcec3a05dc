package org.steelworks.text.chat.template;

import java.util.List;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.Namespace;
import org.steelworks.text.chat.template.value.Values;

/** An assignment target: a variable, a namespace attribute, or a tuple of targets. */
interface Target {
    void set(Scope scope, Object value);

    static Target name(String name) {
        return (scope, value) -> scope.set(name, value);
    }

    static Target field(String name, String field) {
        return (scope, value) -> {
            if (!(scope.get(name) instanceof Namespace namespace)) {
                throw scope.context()
                        .failure("it sets the field '" + field + "' of '" + name + "', which is not a namespace");
            }
            namespace.fields().put(MarkedText.of(field), value);
        };
    }

    static Target tuple(List<Target> targets) {
        return (scope, value) -> {
            List<?> values = Values.list(scope.context(), value);
            if (values.size() != targets.size()) {
                throw scope.context().failure("it takes " + targets.size() + " values from a list of " + values.size());
            }
            for (int i = 0; i < values.size(); i++) {
                targets.get(i).set(scope, values.get(i));
            }
        };
    }
}
