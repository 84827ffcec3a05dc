package org.steelworks.ops.serve;

import org.steelworks.text.chat.CallOptions;
import org.steelworks.text.chat.ReasoningTags;

/**
 * Controls how a request's reasoning output is parsed and returned.
 *
 * @param startsInReasoning whether the prompt ends inside an open reasoning block
 * @param separate whether reasoning is returned in {@code reasoning_content} instead of {@code content}
 * @param calls the calls that may follow the reasoning, or end it
 */
record ReasoningOptions(ReasoningTags tags, boolean startsInReasoning, boolean separate, CallOptions calls) {}
