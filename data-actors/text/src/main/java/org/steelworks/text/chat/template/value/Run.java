package org.steelworks.text.chat.template.value;

import java.time.LocalDateTime;

/** The state of one rendering: the remaining step budget, the current time, the call depth and the current line. */
public final class Run {
    /** The base step budget. It is hundreds of times what any tested model's template needs. */
    private static final long STEPS = 10_000_000;

    private static final long STEPS_PER_CHARACTER = 100;
    /** The limit on macro call depth times template nesting depth, which bounds stack use. */
    private static final int DEPTH = 240;

    private final LocalDateTime now;
    private final int nesting;
    private long left;
    private int calls;
    private int line = 1;

    /**
     * @param nesting the template's maximum nesting depth
     * @param given the total length of the input strings
     */
    public Run(LocalDateTime now, int nesting, long given) {
        this.now = now;
        this.nesting = nesting;
        this.left = STEPS + STEPS_PER_CHARACTER * given;
    }

    public LocalDateTime now() {
        return now;
    }

    /** Charges work or memory to the budget. One step is one character, value or statement. */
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

    /** Creates the exception for a runtime error that transformers would also raise. */
    public RefusedConversation failure(String why) {
        return new RefusedConversation(
                "the model's chat template cannot write this conversation: in line " + line + " " + why);
    }

    public UnknownConstruct unknown(String what) {
        return new UnknownConstruct(line, what);
    }
}
