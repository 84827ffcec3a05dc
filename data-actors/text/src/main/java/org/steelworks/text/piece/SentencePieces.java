package org.steelworks.text.piece;

import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/**
 * A unigram or BPE SentencePiece tokenizer that matches the library's {@code encode_as_pieces}. Memory is linear in the
 * text. Time is linear for unigram and O(n log n) for BPE. Immutable and thread-safe.
 */
public final class SentencePieces {
    private static final byte[] HEXADECIMAL = "0123456789ABCDEF".getBytes(StandardCharsets.US_ASCII);

    private final PieceNormalizer normalizer;
    private final PieceEncoder encoder;
    private final boolean byteFallback;

    private SentencePieces(PieceModel model) {
        normalizer = new PieceNormalizer(model);
        encoder = switch (model.algorithm()) {
            case UNIGRAM -> new UnigramEncoder(model);
            case BPE -> new BpeEncoder(model);
        };
        byteFallback = model.byteFallback();
    }

    /**
     * Reads a model.
     *
     * @param file the content of a {@code .model} file
     * @throws InvalidPieceModel if it is not a model, or has an unsupported type
     */
    public static SentencePieces of(byte[] file) {
        return new SentencePieces(PieceModel.parse(file));
    }

    /** Returns the pieces, joined by single spaces. An unpaired surrogate is read as a question mark. */
    public String encodeJoined(String text) {
        ByteSink out = new ByteSink(text.length() * 2);
        segment(text, (bytes, from, to) -> {
            if (out.length() > 0) {
                out.add((byte) ' ');
            }
            out.add(bytes, from, to);
        });
        return new String(out.array(), 0, out.length(), StandardCharsets.UTF_8);
    }

    /** Passes the pieces to the callback in order. An unpaired surrogate is read as a question mark. */
    public void forEachPiece(String text, Consumer<String> piece) {
        segment(text, (bytes, from, to) -> piece.accept(new String(bytes, from, to - from, StandardCharsets.UTF_8)));
    }

    /** Receives one piece as {@code bytes[from, to)}, which is only valid until the next call. */
    private interface Sink {
        void accept(byte[] bytes, int from, int to);
    }

    private void segment(String text, Sink sink) {
        ByteSink normalized = normalizer.normalize(text.getBytes(StandardCharsets.UTF_8));
        byte[] bytes = normalized.array();
        Segmentation pieces = encoder.encode(bytes, normalized.length());
        // A run of unknown characters is one piece.
        int unknownFrom = -1;
        int start = 0;
        for (int end = pieces.end(0); end > 0; end = pieces.end(start)) {
            boolean isUnknown = pieces.isUnknown(end);
            if (isUnknown && byteFallback) {
                emitBytePieces(bytes, start, end, sink);
            } else if (isUnknown) {
                unknownFrom = unknownFrom < 0 ? start : unknownFrom;
            } else {
                if (unknownFrom >= 0) {
                    sink.accept(bytes, unknownFrom, start);
                    unknownFrom = -1;
                }
                sink.accept(bytes, start, end);
            }
            start = end;
        }
        if (unknownFrom >= 0) {
            sink.accept(bytes, unknownFrom, start);
        }
    }

    /** Byte fallback: emits each byte as a piece such as {@code <0xE4>}. */
    private static void emitBytePieces(byte[] bytes, int from, int to, Sink sink) {
        byte[] piece = {'<', '0', 'x', 0, 0, '>'};
        for (int i = from; i < to; i++) {
            piece[3] = HEXADECIMAL[bytes[i] >> 4 & 15];
            piece[4] = HEXADECIMAL[bytes[i] & 15];
            sink.accept(piece, 0, piece.length);
        }
    }
}
