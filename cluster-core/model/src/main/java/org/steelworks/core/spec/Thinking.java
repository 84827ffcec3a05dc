package org.steelworks.core.spec;

/** Whether a reasoning model is prompted to think before it answers. */
public enum Thinking implements Keyed {
    /** The chat template decides. */
    AUTO,
    ON,
    OFF
}
