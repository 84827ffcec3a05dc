/** SentencePiece tokenization that matches the reference library. Performs no I/O. */
package org.steelworks.text.piece;
