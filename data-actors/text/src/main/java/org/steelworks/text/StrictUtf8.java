package org.steelworks.text;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/** Decodes UTF-8, and rejects invalid bytes instead of replacing them. */
public final class StrictUtf8 {
    private static final char REPLACEMENT = '\uFFFD';

    // The states of the validator. Each is the position of its six bits in a transition. State 0 is the error.
    private static final int COMPLETE = 6;
    private static final int NEEDS_ONE = 12;
    private static final int NEEDS_TWO = 18;
    private static final int NEEDS_THREE = 24;
    private static final int AFTER_E0 = 30;
    private static final int AFTER_ED = 36;
    private static final int AFTER_F0 = 42;
    private static final int AFTER_F4 = 48;
    private static final int STATE_MASK = 63;

    /** For each byte, the next state of every state, so that a step is one shift without a branch. */
    private static final long[] TRANSITIONS = transitions();

    private StrictUtf8() {}

    /** Whether {@link #decode} would accept the bytes. */
    public static boolean isValid(byte[] bytes) {
        int state = COMPLETE;
        int at = 0;
        for (; at <= bytes.length - Long.BYTES; at += Long.BYTES) {
            if (state != COMPLETE || !EightBytes.isAscii(EightBytes.get(bytes, at))) {
                state = stateAfter(state, bytes, at, at + Long.BYTES);
            }
        }
        return stateAfter(state, bytes, at, bytes.length) == COMPLETE;
    }

    private static int stateAfter(int first, byte[] bytes, int from, int to) {
        int state = first;
        for (int at = from; at < to; at++) {
            // A shift uses only the six lowest bits of its distance.
            state = (int) (TRANSITIONS[bytes[at] & 0xFF] >>> state);
        }
        return state & STATE_MASK;
    }

    /** The well-formed byte sequences, as the Unicode Standard defines them. */
    private static long[] transitions() {
        int[][] rules = {
            // the state, the lowest byte, the highest byte, the next state
            {COMPLETE, 0x00, 0x7F, COMPLETE},
            {COMPLETE, 0xC2, 0xDF, NEEDS_ONE},
            {COMPLETE, 0xE0, 0xE0, AFTER_E0},
            {COMPLETE, 0xE1, 0xEC, NEEDS_TWO},
            {COMPLETE, 0xED, 0xED, AFTER_ED},
            {COMPLETE, 0xEE, 0xEF, NEEDS_TWO},
            {COMPLETE, 0xF0, 0xF0, AFTER_F0},
            {COMPLETE, 0xF1, 0xF3, NEEDS_THREE},
            {COMPLETE, 0xF4, 0xF4, AFTER_F4},
            {NEEDS_ONE, 0x80, 0xBF, COMPLETE},
            {NEEDS_TWO, 0x80, 0xBF, NEEDS_ONE},
            {NEEDS_THREE, 0x80, 0xBF, NEEDS_TWO},
            {AFTER_E0, 0xA0, 0xBF, NEEDS_ONE},
            {AFTER_ED, 0x80, 0x9F, NEEDS_ONE},
            {AFTER_F0, 0x90, 0xBF, NEEDS_TWO},
            {AFTER_F4, 0x80, 0x8F, NEEDS_TWO}
        };
        long[] transitions = new long[256];
        for (int[] rule : rules) {
            for (int value = rule[1]; value <= rule[2]; value++) {
                transitions[value] |= (long) rule[3] << rule[0];
            }
        }
        return transitions;
    }

    /** @throws CharacterCodingException if the bytes are not valid UTF-8 */
    public static String decode(byte[] bytes) throws CharacterCodingException {
        // The String constructor is much faster than a decoder, and marks invalid bytes with U+FFFD.
        String text = new String(bytes, StandardCharsets.UTF_8);
        return text.indexOf(REPLACEMENT) < 0 ? text : decodeStrictly(bytes);
    }

    private static String decodeStrictly(byte[] bytes) throws CharacterCodingException {
        return StandardCharsets.UTF_8
                .newDecoder()
                .decode(ByteBuffer.wrap(bytes))
                .toString();
    }
}
