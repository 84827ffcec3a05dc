package org.steelworks.text.chat.template;

import java.util.List;
import org.steelworks.text.chat.template.value.Arguments;
import org.steelworks.text.chat.template.value.Callable;
import org.steelworks.text.chat.template.value.RenderContext;
import org.steelworks.text.chat.template.value.Undefined;

/** The {@code loop} variable in the body of a {@code for} statement. */
final class LoopContext {
    private final List<?> list;
    /** Holds the arguments of the latest {@code loop.changed()} call. All iterations share it. */
    private final Object[] lastChangedArgs;

    private final int index;

    LoopContext(List<?> list, int index, Object[] lastChangedArgs) {
        this.list = list;
        this.index = index;
        this.lastChangedArgs = lastChangedArgs;
    }

    /** Returns the attribute with this name. */
    Object field(String name) {
        int size = list.size();
        return switch (name) {
            case "index0" -> (long) index;
            case "index" -> index + 1L;
            case "revindex0" -> size - index - 1L;
            case "revindex" -> (long) size - index;
            case "first" -> index == 0;
            case "last" -> index == size - 1;
            case "length" -> (long) size;
            case "depth0" -> 0L;
            case "depth" -> 1L;
            case "previtem" ->
                index > 0 ? list.get(index - 1) : new Undefined("the first round of a loop has no previous one");
            case "nextitem" ->
                index < size - 1 ? list.get(index + 1) : new Undefined("the last round of a loop has no next one");
            case "cycle" -> (Callable) this::cycle;
            case "changed" -> (Callable) this::changed;
            default -> new Undefined("a loop has no '" + name + "'");
        };
    }

    private Object cycle(RenderContext context, Arguments args) {
        if (args.positional().isEmpty()) {
            throw context.failure("its loop.cycle() is given nothing");
        }
        return args.positional().get(index % args.positional().size());
    }

    private Object changed(RenderContext context, Arguments args) {
        boolean same = lastChangedArgs[0] != null && Comparison.equal(context, lastChangedArgs[0], args.positional());
        lastChangedArgs[0] = args.positional();
        return !same;
    }
}
