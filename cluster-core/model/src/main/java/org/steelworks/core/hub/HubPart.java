package org.steelworks.core.hub;

/** Which files of a repository are needed. */
public enum HubPart {
    /** Only {@code config.json}. */
    CONFIG,
    /** The tokenizer with its chat template. */
    TOKENIZER,
    /** Configuration, tokenizer, sampling defaults and weights. */
    MODEL,
    /** Only the commit of a data set. A {@link DataPart} selects its files. */
    DATASET
}
