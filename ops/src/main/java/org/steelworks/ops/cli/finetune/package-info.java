/** {@code steel finetune}: from a file of examples to a measured and exported model, without a recipe. */
package org.steelworks.ops.cli.finetune;
