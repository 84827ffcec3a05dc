package org.steelworks.ops.serve;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import org.steelworks.gpu.generate.TokenFilter;
import org.steelworks.text.grammar.Automaton;

/**
 * Constrains a choice to tokens that all its grammars allow. A stop token is allowed only when every grammar is in an
 * accepting state.
 */
final class GrammarFilter implements TokenFilter {
    private final List<Automaton> automata;
    private final ServedModel model;
    private final Set<Integer> stopTokenIds;
    private final Automaton.State[] states;

    /** @param automata at least one */
    GrammarFilter(List<Automaton> automata, ServedModel model, Set<Integer> stopTokenIds) {
        this.automata = automata;
        this.model = model;
        this.stopTokenIds = stopTokenIds;
        this.states = automata.stream().map(Automaton::start).toArray(Automaton.State[]::new);
    }

    @Override
    public BitSet allowed() {
        BitSet allowed = (BitSet) automata.get(0).tokenMask(states[0]).clone();
        for (int i = 1; i < states.length; i++) {
            allowed.and(automata.get(i).tokenMask(states[i]));
        }
        if (Arrays.stream(states).allMatch(Automaton.State::canEnd)) {
            stopTokenIds.stream().filter(id -> id < model.vocabSize()).forEach(allowed::set);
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
        byte[] bytes = model.labels().bytes(id);
        Arrays.setAll(states, i -> automata.get(i).advance(states[i], bytes).orElseThrow());
        return Arrays.stream(states).anyMatch(Automaton.State::mustEnd);
    }
}
