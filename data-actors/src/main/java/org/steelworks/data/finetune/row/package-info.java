/** Parses fine-tuning rows in the formats of other tools, and tracks which fields were used. */
package org.steelworks.data.finetune.row;
