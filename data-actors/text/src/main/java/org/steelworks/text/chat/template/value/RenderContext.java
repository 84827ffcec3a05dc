package org.steelworks.text.chat.template.value;

import java.time.LocalDateTime;

/** The state of one rendering: the remaining step budget, the current time, the call depth and the current line. */
public final class RenderContext {
    /** The base step budget. It is hundreds of times what any tested model's template needs. */
    private static final long BASE_STEPS = 10_000_000;

    private static final long STEPS_PER_CHARACTER = 100;
    /** The limit on macro call depth times template nesting depth, which bounds stack use. */
    private static final int MAX_DEPTH = 240;

    private final LocalDateTime now;
    private final int nesting;
    private long remainingSteps;
    private int callDepth;
    private int line = 1;

    /**
     * @param nesting the template's maximum nesting depth
     * @param inputChars the total length of the input strings
     */
    public RenderContext(LocalDateTime now, int nesting, long inputChars) {
        this.now = now;
        this.nesting = nesting;
        this.remainingSteps = BASE_STEPS + STEPS_PER_CHARACTER * inputChars;
    }

    public LocalDateTime now() {
        return now;
    }

    /** Charges work or memory to the budget. One step is one character, value or statement. */
    public void charge(long steps) {
        remainingSteps -= steps;
        if (steps < 0 || remainingSteps < 0) {
            throw failure("it does not finish within a reasonable number of steps");
        }
    }

    public void enterLine(int newLine) {
        line = newLine;
        charge(1);
    }

    public void enterCall() {
        callDepth++;
        if (callDepth * nesting > MAX_DEPTH) {
            throw failure("its macros call one another " + callDepth + " times deep");
        }
    }

    public void leaveCall() {
        callDepth--;
    }

    /** Creates the exception for a runtime error that transformers would also raise. */
    public RefusedConversation failure(String reason) {
        return new RefusedConversation(
                "the model's chat template cannot write this conversation: in line " + line + " " + reason);
    }

    public UnknownConstruct unsupported(String construct) {
        return new UnknownConstruct(line, construct);
    }
}
