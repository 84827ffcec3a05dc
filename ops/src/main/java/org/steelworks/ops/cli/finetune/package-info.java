/** {@code steel finetune}. */
package org.steelworks.ops.cli.finetune;
