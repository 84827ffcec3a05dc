/** Profiles the columns of a table, and decides which of them are the prompt and the answer. */
package org.steelworks.data.finetune.column;
