package org.steelworks.data.finetune.row;

/** The purpose that a dataset field serves in a training example. */
public enum Use {
    SYSTEM("system prompt"),
    PROMPT("prompt"),
    ANSWER("answer"),
    REASONING("reasoning"),
    CHOSEN("chosen answer"),
    REJECTED("rejected answer"),
    TOOLS("tool definitions"),
    CALL("tool call"),
    /** Text that is written like a call, but cannot be read as one. */
    UNREAD_CALL("text that resembles a tool call"),
    TOOL_PROMPT("tool definitions in the chat template's own words"),
    CALL_ID("call id"),
    RESULT("tool result"),
    TOOL_NAME("tool name"),
    ROLE("role"),
    TYPE("type"),
    LOSS("loss flag"),
    LABEL("label"),
    KEY("reference answer"),
    RESET("arguments of the environment's reset"),
    REWARD("input of the reward only");

    private final String description;

    Use(String description) {
        this.description = description;
    }

    /** Returns the display name for reports. */
    public String description() {
        return description;
    }
}
