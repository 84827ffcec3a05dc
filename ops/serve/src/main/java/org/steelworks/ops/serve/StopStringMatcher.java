package org.steelworks.ops.serve;

import java.util.List;

/**
 * Finds stop strings in streamed text, independently of chunk boundaries. The stop string that ends first wins, and the
 * longest wins a tie. Only a suffix that could begin a stop string is held back.
 */
final class StopStringMatcher {
    private final List<String> stopStrings;
    /** Text not yet emitted because it may begin a stop string. */
    private final StringBuilder pending = new StringBuilder();

    private boolean found;

    /** @param stopStrings non-empty stop strings */
    StopStringMatcher(List<String> stopStrings) {
        this.stopStrings = List.copyOf(stopStrings);
    }

    /** Returns whether a stop string was found. No more text is emitted after that. */
    boolean found() {
        return found;
    }

    /** Consumes the next chunk and returns the text that is safe to emit. */
    String accept(String chunk) {
        if (found) {
            return "";
        }
        if (stopStrings.isEmpty()) {
            return chunk;
        }
        for (int i = 0; i < chunk.length(); i++) {
            pending.append(chunk.charAt(i));
            int length = matchLength();
            if (length > 0) {
                found = true;
                return take(pending.length() - length);
            }
        }
        return take(pending.length() - partialMatchLength());
    }

    /** Flushes the held-back text when generation ends without a stop string. */
    String flush() {
        return found ? "" : take(pending.length());
    }

    /** Returns the length of the longest stop string at the end of the buffer, or 0. */
    private int matchLength() {
        int longest = 0;
        for (String stop : stopStrings) {
            if (stop.length() > longest && endsWith(stop, stop.length())) {
                longest = stop.length();
            }
        }
        return longest;
    }

    /** Returns the length of the longest suffix of the buffer that is a prefix of a stop string. */
    private int partialMatchLength() {
        int longest = 0;
        for (String stop : stopStrings) {
            for (int length = Math.min(stop.length() - 1, pending.length()); length > longest; length--) {
                if (endsWith(stop, length)) {
                    longest = length;
                }
            }
        }
        return longest;
    }

    private boolean endsWith(String stop, int length) {
        int start = pending.length() - length;
        if (start < 0) {
            return false;
        }
        for (int i = 0; i < length; i++) {
            if (pending.charAt(start + i) != stop.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    private String take(int length) {
        String text = pending.substring(0, length);
        pending.delete(0, length);
        return text;
    }
}
