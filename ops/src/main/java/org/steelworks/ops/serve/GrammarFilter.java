package org.steelworks.ops.serve;

import java.util.BitSet;
import java.util.Set;
import org.steelworks.gpu.generate.TokenFilter;
import org.steelworks.text.grammar.Automaton;

/** Keeps one answer within a grammar. An end token is allowed only where the grammar may end. */
final class GrammarFilter implements TokenFilter {
    private final Automaton automaton;
    private final ServedModel model;
    private final Set<Integer> stops;
    private Automaton.State state;

    GrammarFilter(Automaton automaton, ServedModel model, Set<Integer> stops) {
        this.automaton = automaton;
        this.model = model;
        this.stops = stops;
        this.state = automaton.start();
    }

    @Override
    public BitSet allowed() {
        BitSet allowed = automaton.tokens(state);
        if (state.canEnd()) {
            allowed = (BitSet) allowed.clone();
            stops.stream().filter(id -> id < model.vocabulary()).forEach(allowed::set);
        }
        if (allowed.isEmpty()) {
            throw ApiError.invalid(
                    null,
                    "the model's tokenizer has no token for the next character that the schema requires: use other"
                            + " names and values in the schema");
        }
        return allowed;
    }

    @Override
    public boolean accept(int id) {
        state = automaton.after(state, model.labels().bytes(id)).orElseThrow();
        return state.mustEnd();
    }
}
