package org.steelworks.text.piece;

/** Thrown if the bytes are not a usable SentencePiece model. */
public final class InvalidPieceModel extends IllegalArgumentException {
    InvalidPieceModel(String message) {
        super(message);
    }
}
