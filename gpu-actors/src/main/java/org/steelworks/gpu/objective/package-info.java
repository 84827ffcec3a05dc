/** Loss functions of pretraining, SFT, DPO and GRPO. */
package org.steelworks.gpu.objective;
