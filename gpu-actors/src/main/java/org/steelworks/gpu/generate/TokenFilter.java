package org.steelworks.gpu.generate;

import java.util.BitSet;

/** Restricts the tokens of one sequence, for constrained decoding. It has state, so each sequence needs its own. */
public interface TokenFilter {
    /** The ids that may come next; never empty. The caller must not change the set. */
    BitSet allowed();

    /** Advances past an allowed token, and returns whether the text is complete so that no token may follow. */
    boolean accept(int id);
}
