package org.steelworks.ops.serve;

/**
 * How the reasoning of one request's answers is found and returned.
 *
 * @param startsInside whether the prompt has opened the reasoning
 * @param separate whether it goes to {@code reasoning_content} instead of {@code content}
 */
record ReasoningOptions(boolean startsInside, boolean separate) {}
