package org.steelworks.text.chat.template;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.text.chat.template.value.Arguments;
import org.steelworks.text.chat.template.value.Callable;
import org.steelworks.text.chat.template.value.TextBuilder;
import org.steelworks.text.chat.template.value.Undefined;

/** A Jinja macro, or the body of a {@code call} block, which is passed to a macro as {@code caller}. */
record Macro(String name, List<Parameter> parameters, Statement body) {
    private static final String CALLER = "caller";

    /** @param usual the default value, or null if there is none */
    record Parameter(String name, Expression usual) {}

    /** Returns a closure over the enclosing scope. */
    Callable in(Scope around) {
        String[] names = parameters.stream().map(Parameter::name).toArray(String[]::new);
        return (run, given) -> {
            Map<String, Object> named = new HashMap<>(given.named());
            Scope scope = around.within();
            Object caller = named.remove(CALLER);
            scope.set(
                    CALLER,
                    caller == null ? new Undefined("nobody calls the macro '" + name + "' with a body") : caller);
            Object[] values = new Arguments(given.placed(), named).of(run, name, names);
            for (int i = 0; i < names.length; i++) {
                Expression usual = parameters.get(i).usual();
                boolean isMissing = values[i] == Undefined.ARGUMENT;
                scope.set(names[i], !isMissing ? values[i] : usual == null ? missing(names[i]) : usual.in(scope));
            }
            run.enterCall();
            TextBuilder out = new TextBuilder(run);
            body.write(scope, out);
            run.leaveCall();
            return out.build();
        };
    }

    private Undefined missing(String parameter) {
        return new Undefined("the macro '" + name + "' is not given '" + parameter + "'");
    }
}
