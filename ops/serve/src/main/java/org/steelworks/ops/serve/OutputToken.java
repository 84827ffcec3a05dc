package org.steelworks.ops.serve;

import java.util.Optional;
import org.steelworks.gpu.generate.TopLogProbs;

/**
 * A token in a response.
 *
 * @param offset its position in the text, in code points
 * @param logprobs its logprob and top alternatives; empty for the first token of an echoed prompt
 */
record OutputToken(int id, int offset, Optional<TopLogProbs> logprobs) {}
