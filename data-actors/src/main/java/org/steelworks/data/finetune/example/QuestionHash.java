package org.steelworks.data.finetune.example;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.steelworks.text.chat.PlainKeys;

/** Tells questions apart whatever their letter case and white space, and chooses those that are held out. */
final class QuestionHash {
    private static final double RANGE = 0x1p63;

    private QuestionHash() {}

    /** The same number for the same question, everywhere and always; not negative. */
    static long of(String question) {
        try {
            String plain = PlainKeys.plain(question.replaceAll("\\s+", " "));
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(plain.getBytes(StandardCharsets.UTF_8));
            return ByteBuffer.wrap(digest).getLong() & Long.MAX_VALUE;
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }

    /** Whether a question belongs to the share that is held out. It does so whatever else is in the files. */
    static boolean isHeldOut(long question, double share) {
        return question / RANGE < share;
    }
}
