package org.steelworks.text.chat.template.value;

import java.time.LocalDateTime;

/** One run of a template: what it may still spend, what time it is, and where it stands. */
public final class Run {
    /** Enough for the templates of all models that were tried, hundreds of times. */
    private static final long STEPS = 10_000_000;

    private static final long STEPS_PER_CHARACTER = 100;
    /** Nesting of calls times nesting of the template, which is what a thread's stack has to hold. */
    private static final int DEPTH = 240;

    private final LocalDateTime now;
    private final int nesting;
    private long left;
    private int calls;
    private int line = 1;

    /**
     * @param nesting how deeply the template's own parts lie in one another
     * @param given length of the texts that it gets
     */
    public Run(LocalDateTime now, int nesting, long given) {
        this.now = now;
        this.nesting = nesting;
        this.left = STEPS + STEPS_PER_CHARACTER * given;
    }

    public LocalDateTime now() {
        return now;
    }

    /** Pays for work or memory: a step is a character, a value or a statement. */
    public void spend(long steps) {
        left -= steps;
        if (steps < 0 || left < 0) {
            throw failure("it does not finish within a reasonable number of steps");
        }
    }

    public void at(int newLine) {
        line = newLine;
        spend(1);
    }

    public void enterCall() {
        calls++;
        if (calls * nesting > DEPTH) {
            throw failure("its macros call one another " + calls + " times deep");
        }
    }

    public void leaveCall() {
        calls--;
    }

    /** What the template does with this conversation is an error for transformers, too. */
    public RefusedConversation failure(String why) {
        return new RefusedConversation(
                "the model's chat template cannot write this conversation: in line " + line + " " + why);
    }

    public UnknownConstruct unknown(String what) {
        return new UnknownConstruct(line, what);
    }
}
