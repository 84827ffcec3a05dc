package org.steelworks.ops.serve;

import java.util.Optional;
import org.steelworks.gpu.generate.TopLogProbs;

/**
 * A token of an answer.
 *
 * @param offset code points of the answer before it
 * @param thought what the model thought of it; empty for the first token of a prompt, before which there is nothing
 */
record WrittenToken(int id, int offset, Optional<TopLogProbs> thought) {}
