package org.steelworks.core.spec;

/** How a decoder layer spreads tokens over experts ({@code FFN_type}). */
public enum FeedForwardKind implements Keyed {
    RAW,
    SOFTMOE_V1,
    SOFTMOE_V2,
    SOFTMOE_V3
}
