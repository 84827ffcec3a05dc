/** The held-out episodes of a fine-tuning with an environment, and the settings that follow from them. */
@NullMarked
package org.steelworks.ops.workflow.finetune.episode;

import org.jspecify.annotations.NullMarked;
