package org.steelworks.core.reward;

import java.io.IOException;
import org.steelworks.core.io.ChildProcess;

/** Reads the line that a {@link ScoringProgram} prints for one input. */
public interface ReplyFormat<T> {
    /** What a reply says about the input that it belongs to. */
    enum Echo {
        NO_ID,
        RIGHT_ID,
        WRONG_ID
    }

    /** One finite number, without an id. */
    ReplyFormat<Double> NUMBER = reply -> {
        try {
            double number = Double.parseDouble(reply.strip());
            if (Double.isFinite(number)) {
                return number;
            }
        } catch (NumberFormatException e) {
            throw new IOException("it printed '" + ChildProcess.truncate(reply) + "', which is not a number", e);
        }
        throw new IOException("it printed " + reply.strip() + ", which is not a finite number");
    };

    /** @throws IOException if the reply is invalid */
    T parse(String reply) throws IOException;

    default Echo echo(String reply) {
        return Echo.NO_ID;
    }

    /** Whether a line is a valid reply to some input. */
    default boolean accepts(String line) {
        try {
            parse(line);
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
