/** Fine-tuning data: converting public datasets, and encoding examples as rows. */
package org.steelworks.data.finetune;
