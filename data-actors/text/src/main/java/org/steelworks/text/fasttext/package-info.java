/** Text classification with supervised fastText models, plain or quantized. */
package org.steelworks.text.fasttext;
