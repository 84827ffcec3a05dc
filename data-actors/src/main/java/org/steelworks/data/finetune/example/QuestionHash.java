package org.steelworks.data.finetune.example;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.steelworks.text.chat.NormalizedKeys;

/** Hashes questions, with case and white space normalized, to assign them to the training or held-out split. */
final class QuestionHash {
    private static final double RANGE = 0x1p63;

    private QuestionHash() {}

    /** Returns a non-negative hash that is stable across machines and runs. */
    static long of(String question) {
        try {
            String normalized = NormalizedKeys.normalize(question.replaceAll("\\s+", " "));
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(normalized.getBytes(StandardCharsets.UTF_8));
            return ByteBuffer.wrap(digest).getLong() & Long.MAX_VALUE;
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }

    /** Whether a question hash falls in the validation fraction. This does not depend on the other examples. */
    static boolean isHeldOut(long questionHash, double validationFraction) {
        return questionHash / RANGE < validationFraction;
    }
}
