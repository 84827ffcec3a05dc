/** The comparison of {@code steel check}: whether an OpenAI-compatible server computes a given model. */
@NullMarked
package org.steelworks.ops.workflow.check;

import org.jspecify.annotations.NullMarked;
