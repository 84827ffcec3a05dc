/** The settings that follow from the held-out episodes of a fine-tuning with an environment. */
@NullMarked
package org.steelworks.ops.workflow.finetune.episode;

import org.jspecify.annotations.NullMarked;
