package org.steelworks.data.finetune.example;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.steelworks.data.finetune.row.Example;
import org.steelworks.data.finetune.row.ExampleReader;
import org.steelworks.data.finetune.row.ResetField;
import org.steelworks.text.chat.ChatMessage;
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

    /** Hashes the first user turn and an environment's arguments, so that rows which share them fall in the same split. */
    static long of(Example example) {
        return of(question(example));
    }

    /** Like {@link #of(Example)}, but rows that vary with the seed are split one by one, because all may be equal. */
    static long of(Example example, long line) {
        return example.variesWithSeed() ? of(question(example) + "\0" + line) : of(example);
    }

    private static String question(Example example) {
        return example.conversation().messages().stream()
                        .filter(ExampleReader::isQuestion)
                        .findFirst()
                        .map(ChatMessage::text)
                        .orElse("")
                + ResetField.identity(example);
    }

    /** Whether a question hash falls in the validation fraction. This does not depend on the other examples. */
    static boolean isHeldOut(long questionHash, double validationFraction) {
        return questionHash / RANGE < validationFraction;
    }
}
