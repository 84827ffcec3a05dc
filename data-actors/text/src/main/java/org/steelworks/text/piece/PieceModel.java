package org.steelworks.text.piece;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * The parts of a SentencePiece model file ({@code sentencepiece_model.proto}) that encoding needs.
 *
 * @param algorithm the segmentation algorithm
 * @param pieces the vocabulary, in ID order
 * @param byteFallback whether unknown text is encoded as its UTF-8 bytes
 * @param rules the normalization that precedes segmentation
 */
record PieceModel(Algorithm algorithm, List<Piece> pieces, boolean byteFallback, NormalizationRules rules) {

    /** The segmentation algorithm. */
    enum Algorithm {
        UNIGRAM,
        BPE
    }

    /** The piece types, in the order of the file's codes, which start at 1. */
    enum Kind {
        NORMAL,
        UNKNOWN,
        CONTROL,
        USER_DEFINED,
        UNUSED,
        BYTE;

        /** Whether a text can contain the piece. */
        boolean occursInText() {
            return this == NORMAL || this == USER_DEFINED || this == UNUSED;
        }
    }

    /**
     * One piece.
     *
     * @param utf8 its text
     * @param score natural logarithm of its probability, or the rank of a merge
     */
    record Piece(byte[] utf8, float score, Kind kind) {}

    /**
     * The normalization settings.
     *
     * @param charsMap the serialized {@link ReplacementTable}, or empty for none
     * @param addPrefixSpace whether to prepend a space
     * @param addSuffixSpace whether to append a space
     * @param collapseSpaces whether to trim spaces and collapse runs of them
     * @param escapeSpaces whether to replace spaces with U+2581
     */
    record NormalizationRules(
            byte[] charsMap,
            boolean addPrefixSpace,
            boolean addSuffixSpace,
            boolean collapseSpaces,
            boolean escapeSpaces) {}

    PieceModel {
        pieces = List.copyOf(pieces);
    }

    /** @throws InvalidPieceModel if the bytes are not a model, or the model cannot be reproduced exactly */
    static PieceModel parse(byte[] file) {
        List<Piece> pieces = new ArrayList<>();
        TrainerSpec trainer = new TrainerSpec(1, false, false);
        NormalizerSpec normalizer = new NormalizerSpec(new byte[0], true, true, true);
        ProtobufReader fields = new ProtobufReader(file);
        while (fields.advance()) {
            switch (fields.fieldNumber()) {
                case 1 -> pieces.add(piece(fields.message()));
                case 2 -> trainer = trainer(fields.message());
                case 3 -> normalizer = normalizer(fields.message());
                default -> {
                    // Self-test data, denormalization and extensions do not affect encoding.
                }
            }
        }
        if (pieces.isEmpty()) {
            throw new InvalidPieceModel("not a SentencePiece model: it has no pieces");
        }
        checkUnknown(pieces);
        return new PieceModel(
                trainer.algorithm(),
                pieces,
                trainer.byteFallback(),
                new NormalizationRules(
                        normalizer.charsMap(),
                        normalizer.addDummySpace() && !trainer.addSuffixSpace(),
                        normalizer.addDummySpace() && trainer.addSuffixSpace(),
                        normalizer.collapseSpaces(),
                        normalizer.escapeSpaces()));
    }

    private static Piece piece(ProtobufReader fields) {
        byte[] text = new byte[0];
        float score = 0;
        Kind kind = Kind.NORMAL;
        while (fields.advance()) {
            switch (fields.fieldNumber()) {
                case 1 -> text = fields.bytesValue();
                case 2 -> score = fields.floatValue();
                case 3 -> kind = kind(fields.intValue());
                default -> {
                    // extensions
                }
            }
        }
        if (text.length == 0) {
            throw new InvalidPieceModel("not a SentencePiece model: a piece is empty");
        }
        return new Piece(text, score, kind);
    }

    private static Kind kind(int number) {
        if (number < 1 || number > Kind.values().length) {
            throw new InvalidPieceModel("not a SentencePiece model: a piece is of unknown type " + number);
        }
        return Kind.values()[number - 1];
    }

    private record TrainerSpec(int type, boolean addSuffixSpace, boolean byteFallback) {
        Algorithm algorithm() {
            return switch (type) {
                case 1 -> Algorithm.UNIGRAM;
                case 2 -> Algorithm.BPE;
                default ->
                    throw new InvalidPieceModel("the SentencePiece model is of type "
                            + (type == 3 ? "word" : type == 4 ? "char" : type)
                            + ", which is not supported; train one of type unigram or bpe");
            };
        }
    }

    private static TrainerSpec trainer(ProtobufReader fields) {
        int type = 1;
        boolean addSuffixSpace = false;
        boolean byteFallback = false;
        while (fields.advance()) {
            switch (fields.fieldNumber()) {
                case 3 -> type = fields.intValue();
                case 24 -> addSuffixSpace = fields.boolValue();
                case 35 -> byteFallback = fields.boolValue();
                default -> {
                    // The other fields only affect training.
                }
            }
        }
        return new TrainerSpec(type, addSuffixSpace, byteFallback);
    }

    private record NormalizerSpec(
            byte[] charsMap, boolean addDummySpace, boolean collapseSpaces, boolean escapeSpaces) {}

    private static NormalizerSpec normalizer(ProtobufReader fields) {
        byte[] charsMap = new byte[0];
        boolean addDummySpace = true;
        boolean collapseSpaces = true;
        boolean escapeSpaces = true;
        while (fields.advance()) {
            switch (fields.fieldNumber()) {
                case 2 -> charsMap = fields.bytesValue();
                case 3 -> addDummySpace = fields.boolValue();
                case 4 -> collapseSpaces = fields.boolValue();
                case 5 -> escapeSpaces = fields.boolValue();
                default -> {
                    // the rules' name and source
                }
            }
        }
        return new NormalizerSpec(charsMap, addDummySpace, collapseSpaces, escapeSpaces);
    }

    private static void checkUnknown(List<Piece> pieces) {
        long unknown = pieces.stream().filter(p -> p.kind() == Kind.UNKNOWN).count();
        if (unknown != 1) {
            throw new InvalidPieceModel(
                    "not a SentencePiece model: " + unknown + " pieces stand for the unknown, expected one");
        }
    }

    static String text(Piece piece) {
        return new String(piece.utf8(), StandardCharsets.UTF_8);
    }
}
